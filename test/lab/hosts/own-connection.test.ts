// Network faults on hosts that holdfast reaches over the same network. Only its own SSH connection may keep working.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { FaultCall, FaultParams } from '../../../harness/faults/fault.ts';
import { faultByName } from '../../../harness/faults/index.ts';
import { resolveFaultParams } from '../../../harness/faults/parameters.ts';
import type { Host } from '../../../harness/hosts/host.ts';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import { InventoryProvider } from '../../../harness/lab/providers/inventory/inventory.ts';
import { TestbedRecordStore } from '../../../harness/lab/providers/lab-notes.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import type { TestbedDescriptor } from '../../../harness/domain/description.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { FOREIGN_TOPOLOGY, makeForeignHosts } from '../../support/clusters/foreign-cluster.ts';
import { testImages } from './test-images.ts';

const [TARGET = '', OTHER = ''] = FOREIGN_TOPOLOGY.hosts.map(({ name }) => name);
const LIMIT_MS = 60_000;
const NO_REMAINS = `{ iptables-save; arptables-save; } 2> /dev/null | grep -i holdfast
tc qdisc show dev eth0 | grep -v noqueue
ls /var/lib/holdfast/undo
true`;

describe('SSH over the network with the fault', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-own-connection-'));
  const runId = newRunId(new Date());
  const found = new InventoryProvider(new TestbedRecordStore(join(folder, 'notes')));
  let provider: Provider;
  let outside: Testbed;
  let descriptor: TestbedDescriptor;
  /** A lab with new connections, which are opened on demand. */
  const overSsh = (): Promise<Testbed> => found.attach(descriptor);

  beforeAll(async () => {
    provider = await providerDefinition('containers').open(await testImages());
    const topology = { ...FOREIGN_TOPOLOGY, hosts: FOREIGN_TOPOLOGY.hosts.slice(0, 2) };
    const options = { provider, runId, folder, progress: silentProgress, way: 'lab' as const };
    ({ lab: outside } = await makeForeignHosts(topology, options));
    const ssh = { config: join(folder, 'ssh_config') };
    const { hosts, observer, ...plan } = outside.descriptor.topology;
    descriptor = {
      ...outside.descriptor,
      provider: found.name,
      topology: { ...plan, hosts: hosts.map((host) => ({ ...host, ssh })), observer: { ...observer, ssh } },
    };
  });
  afterAll(async () => {
    await provider.destroy(runId);
    rmSync(folder, { recursive: true });
  });

  async function callOf(fault: string, given: FaultParams = {}): Promise<FaultCall> {
    const params = resolveFaultParams(faultByName(fault), given);
    const { topology } = descriptor;
    return {
      testbed: await overSsh(),
      topology,
      targets: [TARGET],
      params,
      id: `${fault}-1`,
      limitMs: LIMIT_MS,
    };
  }

  /** Injects the fault, checks its evidence, runs `look` and heals the fault. */
  async function under(fault: string, params: FaultParams, look: () => Promise<void>): Promise<void> {
    const call = await callOf(fault, params);
    const one = faultByName(fault);
    expect(await one.unavailable?.(call)).toBeUndefined();
    try {
      await one.inject(call);
      const silent = (await one.evidence(call)).filter(({ holds }) => !holds);
      expect(silent).toEqual([]);
      await look();
    } finally {
      await one.heal({ ...call, testbed: await overSsh() });
    }
    const { stdout } = await outside.host(TARGET).run(['sh', '-c', NO_REMAINS]);
    expect(stdout).toBe('');
  }

  /** Whether the observer can ping the host, and connect to another port than sshd's. */
  async function observerReaches(host: Host): Promise<string> {
    const listen = ['socat', '-u', 'OPEN:/dev/null', 'TCP4-LISTEN:7000,reuseaddr,fork'];
    const listener = await host.stream(listen);
    const script = `ping -n -q -c 1 -W 1 "$1" > /dev/null && echo ping
sleep 0.3; socat -u OPEN:/dev/null "TCP4:$1:7000,connect-timeout=1" 2> /dev/null && echo connection
true`;
    try {
      const { stdout } = await outside.observer.run(['sh', '-c', script, 'sh', host.address]);
      return stdout.trim().replace('\n', ' ');
    } finally {
      await listener.close();
    }
  }

  /** Sends gratuitous ARP like keepalived, bypassing the firewall. @returns the packets that the observer received, of three */
  async function gratuitousArpHeard(host: Host): Promise<readonly string[]> {
    const { address: vip } = descriptor.topology.vip;
    const filter = `arp and arp[14:4] = arp[24:4] and src host ${vip}`;
    const capture = `timeout 4 tcpdump -n -e -l --immediate-mode -i eth0 '${filter}' 2> /dev/null`;
    const announce = `ip address add ${vip}/32 dev eth0; sleep 1.5; arping -q -U -c 3 -w 3 -I eth0 -s ${vip} ${vip}
ip address del ${vip}/32 dev eth0`;
    const [heard] = await Promise.all([
      outside.observer.run(['sh', '-c', capture], { acceptExitCodes: [0, 124] }),
      host.run(['sh', '-c', announce], { acceptExitCodes: [0, 1, 2] }),
    ]);
    return heard.stdout.split('\n').filter((line) => line !== '');
  }

  const flushVipArpEntries = async (): Promise<void> => {
    await Promise.all(
      [outside.observer, outside.host(TARGET)].map((host) => host.run(['ip', 'neigh', 'flush', 'all'])),
    );
  };

  for (const direction of ['both', 'out', 'in'])
    test(
      `works on an isolated host (direction ${direction}), where nothing else does`,
      { tags: direction === 'both' ? [] : ['night'] },
      async () => {
        const target = outside.host(TARGET);
        expect(await observerReaches(target)).toBe('ping connection');
        await under('isolate-host', { direction }, async () => {
          await flushVipArpEntries();
          const anew = await overSsh();
          expect((await anew.host(TARGET).run(['hostname'])).stdout.trim()).toBe(TARGET);
          expect(await observerReaches(target)).toBe('');
          if (direction !== 'in') expect(await gratuitousArpHeard(target)).toEqual([]);
        });
        expect(await observerReaches(target)).toBe('ping connection');
        expect(await gratuitousArpHeard(target)).not.toEqual([]);
      },
    );

  test.each([
    ['cut-link', { to: 'observer' }],
    ['cut-link', { to: OTHER }],
    ['packet-loss', { percent: 90 }],
    ['bandwidth', { rateKbit: 50 }],
  ])('is not slowed down by %s %j', async (fault, params) => {
    await under(fault, params, async () => {
      const startedAt = performance.now();
      const anew = await overSsh();
      const megabyte = await anew.host(TARGET).run(['sh', '-c', 'head -c 1000000 /dev/zero | tr "\\0" x']);
      expect(megabyte.stdout.length).toBe(1_000_000);
      // At 50 kbit/s it takes 160 s.
      expect(performance.now() - startedAt).toBeLessThan(20_000);
    });
  });

  test('is not interrupted by a flapping link', async () => {
    await under('flap-link', { offS: 6, onS: 0.5 }, async () => {
      const anew = await overSsh();
      const ticking = 'for tick in $(seq 80); do echo $tick; sleep 0.1; done';
      const { lines } = await anew.host(TARGET).stream(['sh', '-c', ticking]);
      let lastAt = performance.now();
      let longestMs = 0;
      let ticks = 0;
      for await (const tick of lines) {
        longestMs = Math.max(longestMs, performance.now() - lastAt);
        lastAt = performance.now();
        ticks = Number(tick);
      }
      expect(ticks).toBe(80);
      expect(longestMs).toBeLessThan(5_000);
    });
  });

  test('prevents the fault interface-down, which would interrupt it', async () => {
    const refused = await faultByName('interface-down').unavailable?.(await callOf('interface-down'));
    expect(refused).toBe(
      `${TARGET}: SSH comes by its interface eth0, which would be gone: reach it by an address of another network (host: of its ssh: in the inventory)`,
    );
    const past = { ...(await callOf('interface-down')), testbed: outside };
    expect(await faultByName('interface-down').unavailable?.(past)).toBeUndefined();
  });
});
