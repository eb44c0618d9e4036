// Load and maintenance on the cluster of attach.test.ts.
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { type Ended } from '../../support/holdfast-command.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';

const ADMIN = '/etc/kubernetes/admin.conf';
const RESTRICTED = '/etc/kubernetes/holdfast.conf';

interface Attached {
  readonly holdfast: (...words: readonly string[]) => Promise<Ended>;
  /** For reports. */
  readonly folder: string;
  /** These exist only once the tests run. */
  readonly lab: () => Testbed;
  readonly inventory: () => string;
}

export function maintenanceTests({ holdfast, folder, lab, inventory }: Attached): void {
  describe('under load and in maintenance', () => {
    const run = (...words: readonly string[]): Promise<Ended> =>
      holdfast(
        'run',
        ...words,
        '--cluster',
        'foreign',
        '--yes-break',
        'foreign',
        '--reports',
        folder,
        ...NO_RETRIES,
      );

    beforeAll(() => holdfast('attach', inventory()));

    test('gets no more load than was allowed, and keeps nothing of it', async () => {
      // The restricted rights of an earlier test take precedence, and do not allow a load.
      const rename = (from: string, to: string): Promise<unknown> =>
        Promise.all(
          lab().hosts.map((host) => host.run(['sh', '-c', `[ ! -e ${from} ] || mv ${from} ${to}`])),
        );
      await rename(RESTRICTED, `${RESTRICTED}.away`);
      onTestFinished(async () => {
        await rename(`${RESTRICTED}.away`, RESTRICTED);
      });
      const ended = await run('kill-kubelet-on-standby', '--load', 'heavy', '--allow-load', '10');
      const { scenarios } = expectPassed(ended, folder, ['kill-kubelet-on-standby']);
      expect(ended.stderr).toContain('--load heavy is reduced to 10 requests/s; add --allow-load 200');
      const { load } = scenarios[0] ?? {};
      expect(load).toMatchObject({ level: '10/s', wantedPerS: 10 });
      expect(load?.requests).toBeGreaterThan(0);
      const argv = ['kubectl', '--kubeconfig', ADMIN, 'get', 'namespaces', '--no-headers'];
      expect((await lab().host('cp-a').run(argv)).stdout).not.toMatch(/^holdfast-load.* Active/m);
    });

    test('is not changed for good without consent to that', async () => {
      const { exitCode, stderr } = await run('replace-control-plane-node');
      expect(exitCode).toBe(3);
      expect(stderr).toContain('it cannot be undone; allowed with --allow-lasting-changes');
    });

    test('passes a restore of etcd', async () => {
      // Controllers that start fill two cores. With the usual probes beside them, requests take longer than their timeout.
      const flags = ['--interval', '250ms', '--allow-hosts', '3', '--allow-quorum-loss'];
      const ended = await run('etcd-snapshot-restore', '--allow-lasting-changes', ...flags);
      expectPassed(ended, folder, ['etcd-snapshot-restore']);
    });
  });
}
