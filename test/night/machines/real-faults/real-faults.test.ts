// Each fault on a container looks to a peer as the real thing does on an emulated machine. seen.txt records what both show.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { describePlan, requireDescribedTopology } from '../../../../harness/domain/topology/topology.ts';
import type { FaultParams } from '../../../../harness/faults/fault.ts';
import { faultByName } from '../../../../harness/faults/index.ts';
import { resolveFaultParams } from '../../../../harness/faults/parameters.ts';
import type { Testbed } from '../../../../harness/hosts/provider.ts';
import { ensureImagesByName } from '../../../../harness/lab/images/ensure-images.ts';
import { DEFAULT_PROFILE } from '../../../../harness/lab/images/profiles/index.ts';
import { ContainersProvider } from '../../../../harness/lab/providers/containers/containers.ts';
import { containerName } from '../../../../harness/lab/providers/containers/labels.ts';
import { ensureEngine, releaseEngine } from '../../../../harness/lab/providers/engine/engine.ts';
import { newRunId } from '../../../../harness/record/run-folder.ts';
import { imageLogFolder } from '../../../../harness/run/labs/prepare-images.ts';
import { silentProgress } from '../../../../harness/util/progress.ts';
import { TWO_HOSTS } from '../../../support/hosts/two-hosts.ts';
import { LabMachine, MACHINE_MAC, MACHINE_TAP } from './machine.ts';

const TOPOLOGY = describePlan({
  ...TWO_HOSTS,
  hosts: [
    // The role makes HAProxy a unit for the fault kill-process.
    { name: 'container', address: '10.10.102.91', roles: ['balancer'], priority: 101 },
    { name: 'hypervisor', address: '10.10.102.92', roles: ['master', 'etcd'], interface: 'br0' },
  ],
});
const FREEZER = '/sys/fs/cgroup/system.slice/cgroup.freeze';
const WRITE_SCRIPT =
  'printf synced > /var/written; sync --file-system /var; printf " and unsynced" >> /var/written';

/** Injects a fault, and returns the function that ends it. */
type Break = () => Promise<() => Promise<unknown>>;
type Seen = Readonly<Record<string, string>>;

interface Subject {
  readonly address: string;
  readonly mac: string;
  readonly run: (script: string) => Promise<string>;
}

const runId = newRunId(new Date());
const folder = mkdtempSync(join(tmpdir(), 'holdfast-machine-'));
const machine = new LabMachine(folder);
const recorded: string[] = [];

describe('a container beside an emulated machine', () => {
  let provider: ContainersProvider;
  let lab: Testbed;
  let hypervisorPid: number;
  let subjects: Readonly<Record<'machine' | 'container', Subject>>;

  function fault(name: string, given: FaultParams = {}): Break {
    return async () => {
      const params = resolveFaultParams(faultByName(name), given);
      const { topology } = lab.descriptor;
      const call = { testbed: lab, topology, targets: ['container'], params, id: name, limitMs: 120_000 };
      await faultByName(name).inject(call);
      return () => faultByName(name).heal(call);
    };
  }

  function both(first: Break, second: Break): Break {
    return async () => {
      const [endFirst, endSecond] = [await first(), await second()];
      return () => endSecond().then(endFirst);
    };
  }

  function steps(begin: () => Promise<unknown>, end: () => Promise<unknown>): Break {
    return () => begin().then(() => end);
  }

  function commands(begin: string, end: string): Break {
    return steps(
      () => machine.run(begin),
      () => machine.run(end),
    );
  }

  const FAULTS: readonly (readonly [name: string, onMachine: Break, onContainer: Break])[] = [
    [
      'power-off',
      steps(
        () => machine.cutPower(),
        () => machine.switchOn(hypervisorPid),
      ),
      fault('power-off'),
    ],
    [
      'reboot, how: reset',
      steps(
        () => machine.control('system_reset', 'RESET'),
        () => machine.booted(),
      ),
      fault('reboot', { how: 'reset' }),
    ],
    [
      'reboot, how: orderly',
      steps(
        () => machine.reboot(),
        () => machine.booted(),
      ),
      fault('reboot'),
    ],
    ['freeze', commands(`echo 1 > ${FREEZER}`, `echo 0 > ${FREEZER}`), fault('freeze')],
    [
      'a paused virtual machine: interface-down and freeze',
      steps(
        () => machine.control('stop', 'STOP'),
        () => machine.control('cont', 'RESUME'),
      ),
      both(fault('interface-down'), fault('freeze')),
    ],
    [
      'kill-process',
      commands(
        `mkdir /run/systemd/system/haproxy.service.d; printf '[Service]\\nRestart=no' > /run/systemd/system/haproxy.service.d/no.conf
systemctl daemon-reload; pkill -KILL -x haproxy`,
        'systemctl start haproxy',
      ),
      fault('kill-process', { process: 'haproxy', stays: true }),
    ],
    ['interface-down', commands('ip link set eth0 down', 'ip link set eth0 up'), fault('interface-down')],
  ];

  async function observe({ address, mac, run }: Subject, inject: Break): Promise<Seen> {
    const peer = await lab.observer.stream(['node', '/peer.mjs', address, mac]);
    const lines = peer.lines[Symbol.asyncIterator]();
    const read = async (): Promise<Seen> => {
      const next = await lines.next();
      if (next.done) throw new Error(`the peer has ended: ${(await peer.done).stderr}`);
      return JSON.parse(next.value) as Seen;
    };
    const ask = (): Promise<Seen> => {
      peer.write('\n');
      return read();
    };
    try {
      expect(await read()).toEqual({ 'adverts before': 'yes' });
      await run(WRITE_SCRIPT);
      const end = await inject();
      const during = await ask();
      await end();
      return { ...during, ...(await ask()), 'on the disk': await run('cat /var/written') };
    } finally {
      await peer.close();
    }
  }

  beforeAll(async () => {
    const options = { profile: DEFAULT_PROFILE, logDir: imageLogFolder(), progress: silentProgress };
    const docker = await ensureEngine(options);
    const [host = '', observer = ''] = await ensureImagesByName({ ...options, docker }, [
      'host-system',
      'observer',
    ]);
    provider = new ContainersProvider({ docker, images: { host, observer } });
    lab = await provider.provision({ topology: TOPOLOGY, runId, progress: silentProgress });
    const file = (name: string): string => readFileSync(join(import.meta.dirname, name), 'utf8');
    await lab.observer.upload('/peer.mjs', file('peer.mjs'));

    const container = lab.host('container');
    const addressEndingIn = (last: number): string => container.address.replace(/\d+$/, String(last));
    const [, prefix] = requireDescribedTopology(lab.descriptor.topology).network.split('/');
    await machine.build(host, `${addressEndingIn(93)}/${prefix}`);
    const tap = `ip tuntap add ${MACHINE_TAP} mode tap && ip link set ${MACHINE_TAP} master br0 up`;
    await lab.host('hypervisor').run(['sh', '-c', tap]);
    hypervisorPid = (await docker.getContainer(containerName(runId, 'hypervisor')).inspect()).State.Pid;
    await machine.switchOn(hypervisorPid);

    const onContainer = async (script: string): Promise<string> =>
      (await container.run(['sh', '-euc', script])).stdout.trim();
    subjects = {
      machine: { address: addressEndingIn(93), mac: MACHINE_MAC, run: (script) => machine.run(script) },
      container: {
        address: container.address,
        mac: await onContainer('cat /sys/class/net/eth0/address'),
        run: onContainer,
      },
    };
    for (const [index, { run }] of Object.values(subjects).entries())
      await run(`set -- eth0 ${index + 1} ${addressEndingIn(index + 21)}\n${file('servers.sh')}`);
  });

  afterAll(async () => {
    await machine.cutPower();
    try {
      await provider.destroy(runId);
    } finally {
      await releaseEngine();
      rmSync(folder, { recursive: true });
    }
  });

  test.each(FAULTS)('%s', async (name, onMachine, onContainer) => {
    const real = await observe(subjects.machine, onMachine);
    recorded.push([name, ...Object.entries(real).map(([what, seen]) => `  ${what}: ${seen}`)].join('\n'));
    expect(await observe(subjects.container, onContainer)).toEqual(real);
  });

  test('the machine shows what was recorded', async () => {
    await expect(`${recorded.join('\n\n')}\n`).toMatchFileSnapshot('seen.txt');
  });
});
