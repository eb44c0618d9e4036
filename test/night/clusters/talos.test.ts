// Pods that stay: on the stand-in for Talos they are the only access, and carry the timers. In one more, holdfast itself runs.
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { User } from '../../support/clusters/as-a-user.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { type Started, startHoldfast } from '../../support/holdfast-command.ts';
import { type PodAccess, talosAccess } from './pod-access.ts';

const CONSENT = ['--cluster', 'foreign', '--yes-break', 'foreign'];
const KUBECTL = ['/opt/stand-in/bin/kubectl', '--kubeconfig', '/etc/stand-in/admin.conf'];
const LIMIT = { timeout: 60_000, interval: 1_000 };
const SCENARIO = `hypothesis: A worker whose container runtime hangs for a moment stays Ready.
faults:
  - { fault: pause-process, target: worker-2, params: { process: containerd }, for: 2s }
`;

describe('the stand-in for Talos', () => {
  const folder = keptFolder('pods');
  const reports = join(folder, 'reports');
  const runId = newRunId(new Date());
  let provider: Provider;
  let lab: Testbed;
  let inventory: string;
  let access: PodAccess | undefined;
  let user: User;

  const holdfast = (...words: readonly string[]): Started => startHoldfast(join(folder, 'state'), ...words);
  const inject = (...words: readonly string[]): Started =>
    holdfast('inject', ...words, ...CONSENT, '--reports', reports);
  /** Injects a fault, and kills holdfast. */
  const abandon = async (...words: readonly string[]): Promise<void> => {
    const { child, ended, said } = inject(...words);
    await said('press Ctrl-C to heal now');
    child.kill('SIGKILL');
    await ended;
  };
  const undosOn = async (host: string): Promise<string> =>
    (await lab.host(host).run(['sh', '-c', 'ls /var/lib/holdfast/undo; true'])).stdout;

  beforeAll(async () => {
    provider = await providerDefinition('containers').open(await testImages());
    const where = { provider, runId, folder, progress: silentProgress };
    const cluster = await makeForeignCluster({ ...where, variant: 'Talos', way: 'management' });
    ({ lab, inventory } = cluster);
    access = await talosAccess(lab, folder);
    user = new User(cluster, folder);
  });

  afterAll(async () => {
    access?.close();
    await provider.destroy(runId);
  });

  test('it is attached through pods', async () => {
    const said = await user.attach([inventory, ...(access?.flags ?? [])]);
    expect(said).toContain('(Talos) on containerd, 3 control-plane nodes, 2 workers');
  });

  test('the pod undoes a fault on the container runtime after holdfast was killed', async () => {
    // After 30 s without its runtime, kubelet can report the node as not Ready, and the next fault would be refused.
    const times = ['--for', '3s', '--deadline', '15s'];
    await abandon('pause-process', 'worker-2', '--param', 'process=containerd', ...times);
    const state = async (): Promise<string> =>
      (await lab.host('worker-2').run(['ps', '-C', 'containerd', '-o', 'state='])).stdout.trim();
    expect(await state()).toBe('T');
    const timers = await lab.host('worker-2').run(['systemctl', 'list-timers', '--no-legend', 'holdfast*']);
    expect(timers.stdout).toBe('');
    await expect.poll(() => undosOn('worker-2'), LIMIT).toBe('');
    expect(await state()).toMatch(/^[SRD]$/);
  });

  test('a pod that is deleted undoes its fault at once, and the next one lets holdfast in', async () => {
    await abandon('cut-link', 'worker-2', '--param', 'to=worker-1', '--allow-hosts', '2', '--for', '5m');
    const rules = async (): Promise<string> => (await lab.host('worker-2').run(['iptables-save'])).stdout;
    expect(await rules()).toMatch(/holdfast/i);
    const removal = 'delete pods --namespace holdfast-access --field-selector spec.nodeName=worker-2';
    await lab.host('cp-a').run([...KUBECTL, ...removal.split(' ')], { timeoutMs: 60_000 });
    expect(await rules()).not.toMatch(/holdfast/i);
    const heal = async (): Promise<unknown> =>
      (await holdfast('heal', '--cluster', 'foreign').ended).exitCode;
    await expect.poll(heal, LIMIT).toBe(0);
  });

  test('it is unchanged after it was detached', () => user.detach());

  describe('with holdfast in a pod', () => {
    test('it is attached without any connection to the nodes', async () => {
      const said = await user.attach([
        '--name',
        'foreign',
        '--from-node',
        'worker-1',
        ...(access?.flags ?? []),
      ]);
      expect(said).toContain('client: the pod in which holdfast runs; protected: worker-1');
      const refused = await inject('isolate-host', 'worker-1', '--for', '1s').ended;
      expect([refused.exitCode, refused.stderr]).toEqual([
        4,
        expect.stringContaining('worker-1 is protected'),
      ]);
    });

    test("a run takes the user's scenario there, and brings the report back", async () => {
      const scenario = join(folder, 'own.scenario.yaml');
      writeFileSync(scenario, SCENARIO);
      await user.run(scenario);
      expect(problemsIn(user.journals.at(-1) ?? '', ['own'])).toEqual([]);
      expect(existsSync(join(reports, 'latest', 'report.html'))).toBe(true);
    });

    test('Ctrl-C heals the fault, and its journal comes back', async () => {
      const before = readdirSync(reports).length;
      const { child, ended, said } = inject('isolate-host', 'cp-c', '--for', '5m');
      await said('press Ctrl-C to heal now');
      child.kill('SIGINT');
      const { exitCode, stderr } = await ended;
      expect(exitCode, stderr).toBe(130);
      expect(await undosOn('cp-c')).toBe('');
      expect(readdirSync(reports)).toHaveLength(before + 1);
    });

    test('it is unchanged after it was detached', () => user.detach());
  });
});
