// Faults on a host whose network has more than one IPv4 address: afterwards it is as it was.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type HostState, readHostStates } from '../../../harness/cluster/state/host-state.ts';
import type { FaultCall, FaultParams } from '../../../harness/faults/fault.ts';
import { faultByName } from '../../../harness/faults/index.ts';
import { resolveFaultParams } from '../../../harness/faults/parameters.ts';
import {
  armUndoScript,
  beginInjectionScript,
  injectionMarkerPath,
  UNDO_SELF_TEST_SCRIPT,
  undoScriptPath,
  undoScript,
} from '../../../harness/faults/undo/undo-script.ts';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { requireDescribedTopology } from '../../../harness/domain/topology/topology.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { FOREIGN_TOPOLOGY } from '../../support/clusters/foreign-cluster.ts';
import { testImages } from './test-images.ts';

const TOPOLOGY = { ...FOREIGN_TOPOLOGY, hosts: FOREIGN_TOPOLOGY.hosts.slice(0, 2) };
const [TARGET = '', OTHER = ''] = TOPOLOGY.hosts.map(({ name }) => name);
const LIMIT_MS = 90_000;

/**
 * IPv6 routes can only be added when the new addresses are in use. The kernels of some test machines have no fq.
 *
 * @param prefix - the first three numbers of the lab's addresses, which differ if another test's lab uses the first range
 */
const networkOf = (
  prefix: string,
): string => `add() { for tenth in $(seq 100); do if ip "$@" 2> /dev/null; then return; fi; sleep 0.1; done; ip "$@"; }
echo 0 > /proc/sys/net/ipv6/conf/eth0/disable_ipv6
ip -6 address add fd00:10::11/64 dev eth0
ip -6 address add fd00:11::11/64 dev eth0 noprefixroute
add -6 route add fd00:21::/64 via fd00:10::2 src fd00:10::11
add -6 route add fd00:20::/64 via fd00:10::2 table 42
add -6 route add default via fd00:10::1 metric 50
ip route add 10.77.0.0/16 via ${prefix}.12 table 42
ip neigh replace ${prefix}.77 lladdr 02:00:00:00:00:77 dev eth0 nud permanent
tc qdisc replace dev eth0 root handle 8001: pfifo limit 500`;

describe('a host with IPv6, static routes and a queueing discipline of its own', () => {
  const runId = newRunId(new Date());
  let provider: Provider;
  let lab: Testbed;
  const shell = async (script: string): Promise<string> =>
    (await lab.host(TARGET).run(['sh', '-euc', script], { timeoutMs: 60_000 })).stdout;
  const state = async (): Promise<HostState['parts']> => (await readHostStates(lab)).get(TARGET)?.parts ?? {};

  function callOf(name: string, given: FaultParams): FaultCall {
    const params = resolveFaultParams(faultByName(name), given);
    const { topology } = lab.descriptor;
    return { testbed: lab, topology, targets: [TARGET], params, id: `${name}-1`, limitMs: LIMIT_MS };
  }

  beforeAll(async () => {
    provider = await providerDefinition('containers').open(await testImages());
    lab = await provider.provision({ topology: TOPOLOGY, runId, progress: silentProgress });
    await shell(
      networkOf(requireDescribedTopology(lab.descriptor.topology).network.replace(/\.\d+\/.*/, '')),
    );
  });
  afterAll(async () => {
    await provider.destroy(runId);
  });

  test.each<[string, FaultParams]>([
    ['isolate-host', {}],
    ['flap-link', { offS: 1, onS: 1 }],
    ['bandwidth', {}],
    ['packet-loss', {}],
    ['cut-link', { to: OTHER }],
    ['interface-down', {}],
    ['cpu-hog', {}],
    ['memory-pressure', {}],
    ['memory-pressure', { kills: 'hog' }],
    ['disk-full', {}],
  ])('is the same after %s %j', async (name, params) => {
    const before = await state();
    expect(before['addresses']).toContain('fd00:11::11/64');
    expect(before['routes']).toContain('fd00:21::/64');
    expect(before['queueing disciplines']).toContain('pfifo 8001:');
    const [fault, call] = [faultByName(name), callOf(name, params)];
    expect(await fault.unavailable?.(call)).toBeUndefined();
    try {
      await fault.inject(call);
      expect((await fault.evidence(call)).filter(({ holds }) => !holds)).toEqual([]);
    } finally {
      await fault.heal(call);
    }
    expect(await state()).toEqual(before);
    expect(await shell('ls /run/holdfast-* /var/lib/holdfast/undo 2> /dev/null || true')).toBe(
      '/var/lib/holdfast/undo:\n',
    );
  });

  test.each([
    ['flap-link', 'queues'],
    ['interface-down', 'network'],
  ])('keeps no file of %s when it was stopped while saving the %s', async (name, saved) => {
    const [fault, call] = [faultByName(name), callOf(name, {})];
    await fault.inject(call);
    // The fault saves in the background. If its own temporary file were emptied, it would move that into place.
    const file = `/run/holdfast-${call.id}.${saved}`;
    await shell(`until [ -e ${file} ]; do sleep 0.1; done; : > ${file}.new`);
    await fault.heal(call);
    expect(await shell('find /run -name "holdfast-*"')).toBe('');
  });

  test('is refused faults that would lose its classes', async () => {
    await shell('tc qdisc replace dev eth0 root handle 9: htb default 1');
    const before = await state();
    for (const name of ['isolate-host', 'flap-link', 'bandwidth']) {
      const reason = await faultByName(name).unavailable?.(callOf(name, {}));
      expect(reason).toMatch(
        /eth0 has a queueing discipline that could not be restored exactly: qdisc htb 9:/,
      );
    }
    expect(await state()).toEqual(before);
  });

  test('undoes faults at their limit, even if systemd has read its units again', async () => {
    await lab.host(TARGET).upload(undoScriptPath('trial'), undoScript('trial', 'echo > /root/undone'));
    await shell(
      `rm -f /root/undone\n: > ${injectionMarkerPath('trial')}\n${armUndoScript('trial', 2_000)}\nsystemctl daemon-reload`,
    );
    await waitFor('the undo', { timeoutMs: 10_000 }, async () => ({ done: await shell('ls /root/undone') }));
  });

  test.each([
    ['', 'true'],
    [' and retries what fails at first', '[ -e /root/tried ] || { touch /root/tried; exit 1; }'],
  ])('undoes faults at boot%s', async (_, undo) => {
    await shell(UNDO_SELF_TEST_SCRIPT);
    await lab
      .host(TARGET)
      .upload(undoScriptPath('trial'), undoScript('trial', `${undo}\necho > /root/undone`));
    await shell(`rm -f /root/undone\n${armUndoScript('trial', 3_600_000)}\n${beginInjectionScript('trial')}`);
    const problems = 'systemd-analyze verify /etc/systemd/system/holdfast-undo.service 2>&1';
    expect(await shell(`${problems} | grep holdfast-undo || true`)).toBe('');
    await lab.power(TARGET).off();
    await lab.power(TARGET).on();
    const look = `ls /var/lib/holdfast/undo /etc/systemd/system | grep -E 'trial|holdfast-undo' || true
systemctl list-units --all --plain --no-legend 'holdfast-undo*'`;
    await waitFor('the undo at boot', { timeoutMs: 30_000, intervalMs: 500 }, async () => {
      const left = await shell(look);
      return left === '' ? { done: undefined } : { missing: left };
    });
    expect(await shell('ls /root/undone; systemctl list-units --failed --plain --no-legend')).toBe(
      '/root/undone\n',
    );
  });
});
