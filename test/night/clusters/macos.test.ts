// A real cluster, from a stand-in for macOS. Its hosts have kubectl where sudo does not look, as on Red Hat's systems.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { openToSsh } from '../../lab/hosts/ssh-lab.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';
import { NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { faultsOn } from '../../support/clusters/machine-remains.ts';
import { settleStranger } from '../../support/clusters/stranger.ts';

const LIKE_RED_HAT = `mv /usr/bin/kubectl /usr/local/bin/
sed -i 's|secure_path=.*|secure_path="/sbin:/bin:/usr/sbin:/usr/bin"|' /etc/sudoers`;
const CLUSTER = ['--cluster', 'reference'];

test('attach, lint, run, inject, watch and down work', async () => {
  const folder = keptFolder('macos');
  const here = (...words: readonly string[]): Promise<Ended> =>
    startHoldfast(join(folder, 'state'), ...words).ended;
  const expectEnd = async (ending: Promise<Ended>, ...exitCodes: readonly number[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await ending;
    expect(exitCodes, `${stdout}${stderr}`).toContain(exitCode);
    return stdout;
  };
  onTestFinished(async () => void (await here('down')));
  await expectEnd(here('up'), 0);
  const provider = await providerDefinition('containers').open();
  const [descriptor] = await provider.list();
  if (!descriptor) throw new Error('no lab');
  const lab = await provider.attach(descriptor);
  await openToSsh(lab);
  const { onMacOs, inventory, report } = await settleStranger(
    lab,
    await expectEnd(here('attach', '--print-access'), 0),
  );
  await Promise.all(lab.hosts.map((host) => host.run(['sh', '-euc', LIKE_RED_HAT])));

  await expectEnd(onMacOs('attach', inventory), 0);
  expect(await expectEnd(onMacOs('lint', ...CLUSTER), 1)).toContain('tolerates no failure');
  const consent = [...CLUSTER, '--yes-break', 'reference'];
  await expectEnd(onMacOs('run', 'kill-apiserver-on-vip-holder', ...consent, ...NO_RETRIES), 0, 2);
  writeFileSync(join(folder, 'journal.jsonl'), await report('journal.jsonl'));
  expect(problemsIn(join(folder, 'journal.jsonl'), ['kill-apiserver-on-vip-holder'])).toEqual([]);
  await expectEnd(onMacOs('inject', 'drain', 'master3', '--for', '1s', ...consent), 0);
  await lab.observer.upload(
    '/tmp/prod.conf',
    await lab.host('10-10-102-91.master').download('/etc/kubernetes/admin.conf'),
  );
  await expectEnd(onMacOs('watch', '--kubeconfig', '/tmp/prod.conf', '--', 'sleep', '3'), 0);
  await expectEnd(onMacOs('down', ...CLUSTER), 0);
  expect(await faultsOn(lab)).toEqual([]);
});
