// Attaches to a cluster that holdfast did not build, over SSH and with the command line.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { UNDO_FOLDER } from '../../../harness/faults/undo/undo-script.ts';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';
import { FOR_S, healed, kubeletState, LIMIT_S, injectThen, until } from './bad-days.ts';
import { NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { maintenanceTests } from './maintenance-tests.ts';
import { stateOf } from '../../support/clusters/out-of-band.ts';
import { addPodImage, POD_FLAGS } from './pod-access.ts';
import { settleStranger, STRANGER, type Stranger, SUDOERS } from '../../support/clusters/stranger.ts';

const FILL_DISK = `fallocate -l $(($(df --output=avail -B1 /var | tail -n 1) - 67108864)) /var/filler
dd if=/dev/zero of=/var/filler-of-the-rest bs=4k 2> /dev/null || true`;
const EMPTY_DISK = 'rm -f /var/filler*';
/** A filled ext4 has room again after some seconds, when it has written its pages and released what it had reserved for them. */
const NO_SPACE_FOR_UNDO = `mkdir -p ${UNDO_FOLDER}
mount -t tmpfs -o size=4k tmpfs ${UNDO_FOLDER}
head -c 4096 /dev/zero > ${UNDO_FOLDER}/filler`;

/** It has the VIP unless something fails. */
const HOLDER = 'cp-a';
const ADMIN = '/etc/kubernetes/admin.conf';
/** Also cordons a worker. Ends when the API reports the new container. */
const RESTART_APISERVER = `export KUBECONFIG=${ADMIN}
kubectl cordon worker-2
started() { kubectl -n kube-system get pod kube-apiserver-${HOLDER} -o 'jsonpath={.status.containerStatuses[0].state.running.startedAt}'; }
before=$(started)
pkill -KILL -x kube-apiserver
until now=$(started) && [ -n "$now" ] && [ "$now" != "$before" ]; do sleep 0.5; done
kubectl uncordon worker-2`;

describe('a cluster that holdfast did not build', () => {
  const folder = keptFolder('attach');
  const runId = newRunId(new Date());
  let provider: Provider;
  let lab: Testbed;
  let inventory: string;
  let stranger: Stranger;
  // A separate state folder, so that other labs on this machine are not affected.
  const holdfast = (...words: readonly string[]): Promise<Ended> =>
    startHoldfast(join(folder, 'state'), ...words).ended;

  beforeAll(async () => {
    provider = await providerDefinition('containers').open(await testImages());
    ({ lab, inventory } = await makeForeignCluster({
      provider,
      runId,
      folder,
      progress: silentProgress,
      variant: 'static-pod',
      way: 'management',
    }));
  });
  afterAll(async () => {
    await provider.destroy(runId);
  });

  test('is described correctly', async () => {
    const { exitCode, stdout } = await holdfast('attach', inventory, '--json');
    expect(exitCode).toBe(0);
    const { topology } = JSON.parse(stdout) as Pick<Testbed['descriptor'], 'topology'>;
    const { hosts, vip, keepalived } = lab.descriptor.topology;
    expect(topology.vip).toEqual(vip);
    expect(
      topology.hosts.map(({ name, address, roles, priority }) => ({ name, address, roles, priority })),
    ).toEqual(hosts.map(({ name, address, roles, priority }) => ({ name, address, roles, priority })));
    expect(topology.cluster).toMatchObject({
      kubernetesVersion: DEFAULT_PROFILE.kubernetesVersion,
      apiPort: 6443,
      vip: { by: 'keepalived' },
      hasWorkload: true,
      timers: { etcdElection: { value: 2500 } },
    });
    const supervisors = topology.cluster?.components.flatMap(({ program, supervisor }) =>
      ['etcd', 'keepalived'].includes(program) ? supervisor : [],
    );
    expect(new Set(supervisors)).toEqual(new Set(['static-pod']));
    expect(topology.keepalived).toMatchObject({
      virtualRouterId: keepalived?.virtualRouterId,
      advertIntervalS: keepalived?.advertIntervalS,
      authPass: '',
    });
  });

  test('gets no faults without --yes-break', async () => {
    const { exitCode, stderr } = await holdfast(
      'run',
      'kill-kubelet-on-standby',
      '--cluster',
      'foreign',
      '--reports',
      folder,
    );
    expect(exitCode).toBe(3);
    expect(stderr).toContain('--yes-break foreign');
  });

  test('is rejected if a host key has changed', async () => {
    const known = readFileSync(join(folder, 'known_hosts'), 'utf8');
    const [first = '', second = '', ...others] = known.split('\n');
    const swapped = [first.replace(/\S+$/, second.split(' ').at(-1) ?? ''), second, ...others].join('\n');
    writeFileSync(join(folder, 'known_hosts'), swapped);
    try {
      const { exitCode, stderr } = await holdfast('attach', inventory);
      expect(exitCode).toBe(3);
      expect(stderr).toContain('the SSH host key differs from the one in');
    } finally {
      writeFileSync(join(folder, 'known_hosts'), known);
    }
  });

  describe('from a machine without root or Docker, which is also the observer', () => {
    let before: Awaited<ReturnType<typeof stateOf>>;
    let run: string;

    beforeAll(async () => {
      const access = await holdfast('attach', '--print-access');
      stranger = await settleStranger(lab, access.stdout);
      before = await stateOf(lab);
    });

    test('can be attached', async () => {
      const { exitCode, stdout, stderr } = await stranger.holdfast('attach', stranger.inventory, '--json');
      expect(exitCode, stderr).toBe(0);
      const found = JSON.parse(stdout) as { run: string; limits: string[] };
      ({ run } = found);
      expect(found.limits.join()).toContain(
        'No power commands configured for cp-a, cp-b, cp-c, worker-1, worker-2',
      );
    });

    test('passes a scenario, and reports what cannot be observed or injected', async () => {
      const { exitCode, stdout, stderr } = await stranger.holdfast(
        // At the full pace, two cores have no time left for the commands that inspect the hosts over SSH.
        ...['run', 'kill-kubelet-on-standby', 'power-off-master2', '--interval', '250ms'],
        ...['--cluster', 'foreign', '--yes-break', 'foreign', ...NO_RETRIES],
      );
      const journal = join(folder, 'stranger.jsonl');
      writeFileSync(journal, await stranger.report('journal.jsonl'));
      const expected = { unavailable: ['power-off-master2'] };
      expect(problemsIn(journal, ['kill-kubelet-on-standby'], expected)).toEqual([]);
      const { scenarios, verdict } = runResultSchema.parse(JSON.parse(await stranger.report('result.json')));
      expect(exitCode, stderr).toBe(verdict === 'pass' ? 0 : 2);
      const unavailable = scenarios.find(({ name }) => name === 'power-off-master2');
      expect(await stranger.report('report.md')).toContain('cannot watch VRRP and ARP packets');
      expect(unavailable?.unavailable).toContain('no power commands configured');
      expect(stdout).toContain('no power commands configured');
    });

    test('is unchanged after it was detached', async () => {
      const { exitCode, stderr } = await stranger.holdfast('down', '--cluster', run);
      expect(exitCode, stderr).toBe(0);
      expect(await stateOf(lab)).toEqual(before);
    });

    test('can be attached through pods, and is unchanged after it was detached', async () => {
      const config = '/tmp/pods.conf';
      await lab.observer.upload(config, await lab.host(HOLDER).download(ADMIN));
      await addPodImage(lab);
      const unattached = await stateOf(lab);
      const attached = await stranger.holdfast(
        'attach',
        '--kubeconfig',
        config,
        '--name',
        'pods',
        ...POD_FLAGS,
      );
      expect(attached.exitCode, attached.stderr).toBe(0);

      const paused = ['inject', 'pause-process', 'worker-1', '--param', 'process=containerd', '--for', '2s'];
      const injected = await stranger.holdfast(...paused, '--cluster', 'pods', '--yes-break', 'pods');
      expect(injected.exitCode, injected.stderr).toBe(0);

      const { exitCode, stderr } = await stranger.holdfast('down', '--cluster', 'pods');
      expect(exitCode, stderr).toBe(0);
      expect(await stateOf(lab)).toEqual(unattached);
    });

    test('can be watched with only a kubeconfig, which names the outage and its cause', async () => {
      const { observer } = lab;
      const [config, measuring, changed] = ['/tmp/prod.conf', '/tmp/measuring', '/tmp/changed'];
      await observer.upload(config, await lab.host(HOLDER).download(ADMIN));
      const command = `touch ${measuring}; until [ -e ${changed} ]; do sleep 0.2; done`;
      const watched = stranger.holdfast(
        ...['watch', '--kubeconfig', config, '--limit', 'api outage 100ms'],
        ...['--', 'sh', '-c', command],
      );
      await until(async () => (await observer.run(['ls', measuring])).exitCode === 0);
      await lab.host(HOLDER).run(['sh', '-euc', RESTART_APISERVER], { timeoutMs: 60_000 });
      await observer.upload(changed, '');

      const { exitCode, stderr } = await watched;
      writeFileSync(join(folder, 'watched.jsonl'), await stranger.report('journal.jsonl'));
      expect(exitCode, stderr).toBe(1);
      const [scenario] = runResultSchema.parse(JSON.parse(await stranger.report('result.json'))).scenarios;
      expect(scenario?.changes).toEqual(
        expect.arrayContaining([
          expect.objectContaining({ what: 'cordoned', host: 'worker-2' }),
          expect.objectContaining({ what: 'restarted', host: HOLDER, program: 'kube-apiserver' }),
        ]),
      );
      expect(scenario?.probes.filter(({ samples, failures }) => samples === failures)).toEqual([]);
      // On a busy machine, the new apiserver is at times too slow for new connections.
      expect(await stranger.report('report.md')).toMatch(
        /the API was down (for \d.* s|again and again) while kube-apiserver on cp-a restarted/,
      );
    });
  });

  maintenanceTests({ holdfast, folder, lab: () => lab, inventory: () => inventory });

  // The promises of docs/attach.md. Last, because these tests leave hosts that have to recover.
  describe('when a host fails during a fault', () => {
    let run: string;
    const shell = (host: string, script: string): Promise<unknown> =>
      lab.host(host).run(['sh', '-euc', script]);
    const inject = (host: string): Promise<Ended> =>
      holdfast(
        ...['inject', 'pause-process', host, '--param', 'process=kubelet', '--for', `${FOR_S}s`],
        ...['--deadline', `${LIMIT_S}s`, '--cluster', run, '--yes-break', 'foreign', '--reports', folder],
      );
    /** Injects a fault on worker-1 and causes the incident while the fault is active. */
    const duringFault = (incident: () => Promise<unknown>): Promise<Ended> =>
      injectThen(lab.host('worker-1'), () => inject('worker-1'), incident);

    beforeAll(async () => {
      const read = parse(readFileSync(inventory, 'utf8')) as { ssh: object };
      const identityFile = join(folder, STRANGER);
      writeFileSync(identityFile, stranger.key, { mode: 0o600 });
      const asUser = join(folder, 'as-user.yaml');
      const ssh = { ...read.ssh, user: STRANGER, identityFile, sudo: true };
      writeFileSync(asUser, stringify({ ...read, ssh }));
      const { stdout, stderr } = await holdfast('attach', asUser, '--json');
      expect(stderr).not.toContain('Error');
      ({ run } = JSON.parse(stdout) as { run: string });
    });

    test('nothing is injected if the disk has no space for the undo', async () => {
      await shell('worker-1', NO_SPACE_FOR_UNDO);
      const { exitCode, stderr } = await inject('worker-1');
      await shell('worker-1', `umount ${UNDO_FOLDER}`);
      expect(stderr).toMatch(/no space left for the \d+ bytes of \/var\/lib\/holdfast\/undo/);
      expect(exitCode).toBe(2);
      expect(await kubeletState(lab.host('worker-1'))).toMatch(/^[SRD]$/);
      await healed(lab.host('worker-1'), 2_000);
    });

    test('the fault is healed even if the disk fills up', async () => {
      const { exitCode, stderr } = await duringFault(() => shell('worker-1', FILL_DISK));
      expect(exitCode, stderr).toBe(0);
      await healed(lab.host('worker-1'), 2_000);
      await shell('worker-1', EMPTY_DISK);
    });

    test('without sudo the host heals itself, and the error names sudo', async () => {
      const { exitCode, stderr } = await duringFault(() => shell('worker-1', `rm ${SUDOERS}`));
      expect(stderr).toMatch(/worker-1 .*ops cannot run commands as root without a password/);
      expect(exitCode).toBe(2);
      await healed(lab.host('worker-1'));
      await shell('worker-1', `echo '${STRANGER} ALL=(root) NOPASSWD: ALL' > ${SUDOERS}`);
    });

    test('without sshd the host heals itself, and the error says that it is unreachable', async () => {
      const { exitCode, stderr } = await duringFault(() =>
        shell('worker-1', 'systemctl stop ssh; pkill -KILL -x sshd || true'),
      );
      expect(stderr).toMatch(/worker-1 .*SSH connection failed/);
      expect(exitCode).toBe(2);
      await healed(lab.host('worker-1'));
      await shell('worker-1', 'systemctl start ssh');
    });

    test('the fault is healed even if another host loses power', async () => {
      const { exitCode, stderr } = await duringFault(() => lab.power('worker-2').off());
      expect(exitCode, stderr).toBe(0);
      await healed(lab.host('worker-1'), 2_000);
      await lab.power('worker-2').on();
    });

    test('a host that loses power is healed after its next boot', async () => {
      // Faults are rejected until the cluster is healthy again.
      await until(async () => (await inject('worker-1')).exitCode === 0, 120_000);
      const { exitCode, stderr } = await duringFault(() => lab.power('worker-1').off());
      expect(stderr).toMatch(/worker-1 .*SSH connection failed/);
      expect(exitCode).toBe(2);
      await lab.power('worker-1').on();
      await healed(lab.host('worker-1'));
    });
  });
});
