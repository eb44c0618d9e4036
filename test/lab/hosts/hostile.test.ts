// Undos on hosts that are hostile, but ordinary. holdfast is gone, so the host's timer has to end each fault.
import { randomUUID } from 'node:crypto';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readHostStates } from '../../../harness/cluster/state/host-state.ts';
import type { FaultCall, FaultParams } from '../../../harness/faults/fault.ts';
import { faultByName } from '../../../harness/faults/index.ts';
import { resolveFaultParams } from '../../../harness/faults/parameters.ts';
import { undoScriptPath } from '../../../harness/faults/undo/undo-script.ts';
import { runLocal } from '../../../harness/hosts/local.ts';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import { containerName } from '../../../harness/lab/providers/containers/labels.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { explainError } from '../../../harness/util/errors.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { FOREIGN_TOPOLOGY } from '../../support/clusters/foreign-cluster.ts';
import { ensurePackages } from '../../support/debian-packages.ts';
import { testImages } from './test-images.ts';

const TOPOLOGY = { ...FOREIGN_TOPOLOGY, hosts: FOREIGN_TOPOLOGY.hosts.slice(0, 2) };
const [TARGET = '', OTHER = ''] = TOPOLOGY.hosts.map(({ name }) => name);

/** iptables cannot list tables with such rules. Tailscale writes some. */
const NATIVE_RULES = `add table ip mangle
add chain ip mangle PREROUTING { type filter hook prerouting priority mangle; }
add rule ip mangle PREROUTING ct state established,related meta mark set ct mark and 0xff0000
add table arp filter
add chain arp filter INPUT { type filter hook input priority filter; }
add rule arp filter INPUT meta mark set 1`;

/** /run gets some room first: it may grow meanwhile, and tmpfs refuses a size below its use. */
const FILL_DISKS = `step=$(( $(stat -f -c '%f * %S' /var) )) offset=0
while [ $step -ge 1024 ]; do
  if fallocate -o $offset -l $step /var/filler 2> /dev/null; then offset=$(( offset + step )); else step=$(( step / 2 )); fi
done
! dd if=/dev/zero of=/var/lib/holdfast/more bs=64k count=16 2> /dev/null || exit 1
mount -o remount,size=$(( $(stat -f -c '(%b - %f) * %S' /run) + 33554432 )) /run
! dd if=/dev/zero of=/run/filler bs=1M count=128 2> /dev/null`;
const FREE_DISKS = 'rm -f /run/filler /var/filler /var/lib/holdfast/more; mount -o remount,size=1G /run';

describe('a hostile host', () => {
  const runId = newRunId(new Date());
  let provider: Provider;
  let lab: Testbed;
  const shell = async (script: string): Promise<string> =>
    (await lab.host(TARGET).run(['sh', '-euc', script])).stdout;
  const state = async (): Promise<unknown> => (await readHostStates(lab, [TARGET])).get(TARGET)?.parts;

  /** The host's image has no nft. */
  async function nft(commands: string): Promise<string> {
    const { State } = await new Docker().getContainer(containerName(runId, TARGET)).inspect();
    return (
      await runLocal(['nsenter', `--net=/proc/${State.Pid}/ns/net`, 'nft', '-f', '-'], { stdin: commands })
    ).stdout;
  }

  function callOf(name: string, given: FaultParams = {}): FaultCall {
    const params = resolveFaultParams(faultByName(name), given);
    return {
      testbed: lab,
      topology: lab.descriptor.topology,
      targets: [TARGET],
      params,
      // The unit of an earlier undo can outlive its script for a moment, so each fault needs its own ID, as in a run.
      id: `${name}-${randomUUID().slice(0, 8)}`,
      limitMs: 600_000,
    };
  }

  /** What the timer starts when the time is up. */
  async function expectUndoneByTimer({ id }: FaultCall): Promise<void> {
    await shell(`systemctl start holdfast-undo-${id}.service`);
    await expect.poll(() => shell('ls /var/lib/holdfast/undo'), { timeout: 30_000, interval: 200 }).toBe('');
    await shell(`ping -n -q -c 1 -w 10 ${lab.host(OTHER).address}`);
    expect(await nft('list ruleset')).not.toContain('holdfast');
  }

  beforeAll(async () => {
    await ensurePackages(['nftables']);
    provider = await providerDefinition('containers').open(await testImages());
    lab = await provider.provision({ topology: TOPOLOGY, runId, progress: silentProgress });
  });
  afterAll(async () => {
    await provider.destroy(runId);
  });

  test.each<[string, FaultParams]>([
    ['isolate-host', {}],
    ['cut-link', { to: OTHER }],
    ['cut-link', { to: OTHER, ports: '22' }],
    ['flap-link', { offS: 1, onS: 1 }],
    ['interface-down', {}],
    ['cpu-hog', {}],
  ])('with native rules of nftables and full disks ends %s %j', async (name, params) => {
    await nft(`flush ruleset\n${NATIVE_RULES}`);
    await expect(shell('iptables -t mangle -S')).rejects.toThrow('incompatible');
    const before = await state();
    const [fault, call] = [faultByName(name), callOf(name, params)];
    expect(await fault.unavailable?.(call)).toBeUndefined();
    await shell(fault.scripts?.(call).find(({ host }) => host === TARGET)?.trial ?? '');
    await fault.inject(call);
    try {
      expect((await fault.evidence(call)).filter(({ holds }) => !holds)).toEqual([]);
      await lab
        .host(OTHER)
        .run(['sh', '-c', `[ ! -e ${undoScriptPath(call.id)} ] || sh ${undoScriptPath(call.id)}`]);
      await shell(FILL_DISKS);
      await expectUndoneByTimer(call);
    } finally {
      await shell(FREE_DISKS);
    }
    expect(await state()).toEqual(before);
  });

  test.each([
    ['removes all rules', (): Promise<string> => nft('flush ruleset')],
    ['adds all rules again', () => shell('iptables-save -t mangle | iptables-restore --noflush')],
  ])('whose firewall %s during the fault ends it', async (_, reload) => {
    await nft('flush ruleset');
    const call = callOf('isolate-host');
    await faultByName('isolate-host').inject(call);
    await reload();
    await expectUndoneByTimer(call);
  });

  test('whose timers lack a folder of the PATH ends the fault', async () => {
    const [fault, call] = [faultByName('isolate-host'), callOf('isolate-host')];
    await shell(
      'mv /usr/sbin/tc /usr/local/bin/; systemctl set-environment PATH=/usr/sbin:/usr/bin:/sbin:/bin',
    );
    await fault.inject(call);
    await expectUndoneByTimer(call);
  });

  test('on which one step fails gets the others, and the user gets the command', async () => {
    const [fault, call] = [faultByName('isolate-host'), callOf('isolate-host')];
    await fault.inject(call);
    await shell(`printf '#!/bin/sh\\necho broken; exit 4\\n' | install /dev/stdin /usr/local/sbin/iptables`);
    const failure = await fault.heal(call).catch(explainError);
    expect(failure).toContain(`sh -x ${undoScriptPath(call.id)}`);
    expect(await shell('tc qdisc show dev eth0; arptables-save')).not.toMatch(/pfifo|holdfast/);
    await expect(shell(fault.scripts?.(call)[0]?.trial ?? '')).rejects.toThrow('broken');
    await shell('rm /usr/local/sbin/iptables');
    await expectUndoneByTimer(call);
  });

  test('has copies of the kernel settings that kubelet and installers change', async () => {
    const files = ['kernel/panic', 'kernel/keys/root_maxkeys', 'vm/overcommit_memory', 'fs/file-max'].map(
      (setting) => `/proc/sys/${setting}`,
    );
    const kinds = await shell(`stat -f -c %T ${files.join(' ')}`);
    expect(kinds).toBe('tmpfs\n'.repeat(files.length));
  });
});
