// Builds a cluster of each distribution, or its stand-in, and uses holdfast on it. The scenarios must end as clusters.ts expects.
import { expect, onTestFinished, test } from 'vitest';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';
import { talosAccess } from '../clusters/pod-access.ts';
import { programPath } from '../programs.ts';
import { User } from './as-a-user.ts';
import { SUBJECTS } from './clusters.ts';

for (const subject of SUBJECTS) {
  const { name, variant, program, needsProgram } = subject;
  const path = program && programPath(program);
  const standIn = program === 'kube-vip' && path === undefined ? ', with the stand-in for kube-vip' : '';
  const title = `${name} is attached, tested, healed after a kill, and detached without a change${standIn}`;

  test(title, { skip: needsProgram === true && path === undefined, timeout: 3_600_000 }, async () => {
    const folder = keptFolder(`distributions/${name}`);
    const provider = await providerDefinition('containers').open(await testImages());
    const runId = newRunId(new Date());
    onTestFinished(async () => void (await provider.destroy(runId)));
    const cluster = await makeForeignCluster({
      provider,
      runId,
      progress: silentProgress,
      variant,
      way: 'management',
      k0s: program === 'k0s' ? path : undefined,
      kubeVip: program === 'kube-vip' ? path : undefined,
      folder,
    });
    const user = new User(cluster, folder);
    const access = variant === 'Talos' ? await talosAccess(cluster.lab, folder) : undefined;
    onTestFinished(() => access?.close());
    await user.attach([cluster.inventory, ...(access?.flags ?? [])]);
    await user.requireNoDefects();
    await user.runAll();
    await user.healAfterKill();
    await user.detach();
    expect(user.journals.flatMap((journal) => problemsIn(journal, undefined, subject))).toEqual([]);
  });
}
