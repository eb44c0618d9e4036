// The suite quick over SSH, on a cluster that was set up over SSH on bare hosts: the whole of docs/vagrant.md, "Bare hosts over
// SSH".
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Provider } from '../../../harness/hosts/provider.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { SUITES } from '../../../scenarios/suites.ts';
import { takeBareFingerprint } from './bare-fingerprint.ts';
import { type BareHosts, makeBareHosts } from './bare-hosts.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { makePlain } from './plain-debian.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { keptFolder } from '../../support/kept-folder.ts';

describe('over SSH', () => {
  const folder = keptFolder('quick-over-ssh');
  const runId = newRunId(new Date());
  let provider: Provider;
  let bare: BareHosts;

  const holdfast = (...words: readonly string[]): Promise<Ended> =>
    startHoldfast(join(folder, 'state'), ...words).ended;

  beforeAll(async () => {
    provider = await providerDefinition('containers').open(await testImages());
    bare = await makeBareHosts({ provider, runId, folder, progress: silentProgress });
  });
  afterAll(async () => {
    await provider.destroy(runId);
  });

  test('bare hosts become a cluster that passes the suite quick, and are bare again', async () => {
    // A control-plane node and a worker with etcd get all programs from holdfast.
    const plain = ['10-10-102-92.master', '10-10-103-96.node'];
    await Promise.all(plain.map((name) => makePlain(bare.lab.host(name))));
    // The other worker gets the images.
    const images = 'ctr --namespace k8s.io images';
    await bare.lab.host('10-10-103-97.node').run(['sh', '-c', `${images} rm --sync $(${images} ls -q)`]);
    const before = await takeBareFingerprint(bare.lab.hosts);
    const words = ['--provider', 'inventory', '--topology', bare.topology];
    const up = await holdfast('up', ...words);
    expect(up.stderr).not.toContain('failed');
    expect(up.exitCode).toBe(0);
    const [note = ''] = readdirSync(join(folder, 'state/inventory')).filter((name) => name.endsWith('.json'));

    const reports = ['--reports', join(folder, 'reports'), ...NO_RETRIES];
    const run = await holdfast('run', 'quick', ...words, '--yes-break', 'bare', ...reports);
    expectPassed(run, join(folder, 'reports'), SUITES['quick'] ?? []);

    const down = await holdfast('down', '--cluster', note.replace(/\.json$/, ''));
    expect(down).toMatchObject({ exitCode: 0, stdout: 'removed the cluster on the hosts of bare\n' });
    expect(await takeBareFingerprint(bare.lab.hosts)).toEqual(before);
  });
});
