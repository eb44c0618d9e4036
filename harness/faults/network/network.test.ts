import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { UsageError } from '../../util/errors.ts';
import type { Fault, FaultCall, FaultParams, FaultPlan, HostFaultScripts } from '../fault.ts';
import { resolveFaultParams } from '../parameters.ts';
import { bandwidth } from './bandwidth.ts';
import { cutLink } from './cut-link.ts';
import { delay } from './delay.ts';
import { dropVrrp } from './drop-vrrp.ts';
import { flapLink } from './flap-link.ts';
import { interfaceDown } from './interface-down.ts';
import { isolateHost } from './isolate-host.ts';
import { largePacketsLost } from './large-packets-lost.ts';
import { checkDropCounters } from './network-evidence.ts';
import { packetLoss } from './packet-loss.ts';
import { partition } from './partition.ts';

const [MASTER = '', OTHER = ''] = TOPOLOGY.hosts.map(({ name }) => name);
const OBSERVER = TOPOLOGY.observer.name;

function planOf(
  fault: Fault,
  targets: readonly string[],
  given: FaultParams,
): FaultPlan & { readonly id: string } {
  return { topology: TOPOLOGY, targets, params: resolveFaultParams(fault, given), id: 'fault-1' };
}

function actionsOf(
  fault: Fault,
  targets: readonly string[],
  given: FaultParams = {},
): readonly HostFaultScripts[] {
  return fault.scripts?.(planOf(fault, targets, given)) ?? [];
}

const FAULTS: readonly (readonly [Fault, FaultParams])[] = [
  [isolateHost, {}],
  [partition, {}],
  [cutLink, { to: 'etcd', ports: '2379' }],
  [dropVrrp, {}],
  [flapLink, {}],
  [packetLoss, {}],
  [largePacketsLost, {}],
  [bandwidth, {}],
  [delay, { jitterMs: 10 }],
  [interfaceDown, {}],
];

describe.each(FAULTS.map(([fault, params]) => [fault.name, fault, params] as const))(
  '%s',
  (_, fault, params) => {
    test('has scripts with valid POSIX sh syntax', () => {
      const scripts = actionsOf(fault, [MASTER, OTHER], params).flatMap(({ inject, undo }) => [inject, undo]);
      expect(scripts.length).toBeGreaterThan(0);
      for (const script of scripts) {
        const { stderr } = spawnSync('sh', ['-n'], { input: script, encoding: 'utf8' });
        expect(stderr).toBe('');
      }
    });

    test('has an effect on its targets', () => {
      const { cuts = [], impaired = [] } = fault.effect(planOf(fault, [MASTER, OTHER], params));
      const affected = [...cuts.map(({ from }) => from), ...impaired.map(({ host }) => host)];
      expect(affected).toContain(MASTER);
    });

    test('does not affect the observer, where nothing would undo it', () => {
      const affected = { ...params, ...(fault === cutLink && { to: OBSERVER }) };
      const hosts = actionsOf(fault, [MASTER, OTHER], affected).map(({ host }) => host);
      expect(hosts).not.toContain(OBSERVER);
      expect(() => fault.effect(planOf(fault, [OBSERVER], params))).toThrow(UsageError);
    });
  },
);

describe('isolate-host', () => {
  const cutsOf = (direction: string): string[] =>
    (isolateHost.effect(planOf(isolateHost, [MASTER], { direction })).cuts ?? []).map(
      ({ from, to }) => `${from === MASTER ? 'out' : 'in'} ${from === MASTER ? to : from}`,
    );
  const others = [...TOPOLOGY.hosts.slice(1), TOPOLOGY.observer].map(({ name }) => name);

  test.each([
    ['out', others.map((name) => `out ${name}`)],
    ['in', others.map((name) => `in ${name}`)],
    ['both', others.flatMap((name) => [`in ${name}`, `out ${name}`])],
  ])('with direction %s cuts the host off from all others and the observer', (direction, expected) => {
    expect(cutsOf(direction).toSorted()).toEqual(expected.toSorted());
  });

  test('closes the queue, which also stops gratuitous ARP, only for outgoing traffic', () => {
    const [both, into] = ['both', 'in'].map(
      (direction) => actionsOf(isolateHost, [MASTER], { direction })[0]?.inject,
    );
    expect(both).toContain('pfifo limit 0');
    expect(into).not.toContain('pfifo');
  });
});

describe('cut-link', () => {
  test('drops packets where they arrive, except that packets to the observer are dropped at the sender', () => {
    const actions = actionsOf(cutLink, [MASTER], { to: `${OTHER},observer`, direction: 'out' });
    expect(actions.map(({ host }) => host)).toEqual([OTHER, MASTER]);
    expect(actions[0]?.inject).toContain('$(from_link 10.10.102.91)');
    expect(actions[1]?.inject).toContain(`-d ${TOPOLOGY.observer.address} -j DROP`);
  });

  test('with ports drops only TCP traffic on these ports', () => {
    const [first] = actionsOf(cutLink, [MASTER], { to: OTHER, ports: '2379,2380' });
    expect(first?.inject).not.toContain('arptables');
    const rules = first?.inject.split('\n').filter((line) => line.endsWith('-j DROP')) ?? [];
    expect(rules.length).toBeGreaterThan(0);
    expect(rules.every((rule) => rule.includes('-p tcp -m multiport --ports 2379,2380'))).toBe(true);
  });

  test.each([
    [{ to: MASTER }, 'no link to cut'],
    [{ to: OTHER, ports: '2379;2380' }, 'comma-separated port numbers'],
    [{ to: OTHER, ports: '70000' }, 'comma-separated port numbers'],
  ])('with %j is rejected', (params, message) => {
    expect(() => cutLink.effect(planOf(cutLink, [MASTER], params))).toThrow(message);
  });
});

test('drop-vrrp drops only adverts', () => {
  const { cuts = [] } = dropVrrp.effect(planOf(dropVrrp, [MASTER], { direction: 'out' }));
  expect(new Set(cuts.map(({ traffic, from }) => `${traffic} ${from}`))).toEqual(new Set([`vrrp ${MASTER}`]));
});

test('large-packets-lost drops only packets above its limit, and SSH passes', () => {
  const [action] = actionsOf(largePacketsLost, [MASTER], { mtu: 1280, direction: 'out' });
  const rules = action?.inject.split('\n').filter((line) => line.startsWith('-A') && line.endsWith('DROP'));
  expect(rules).toEqual([expect.stringMatching(/-out -o \$device -m length --length 1281:65535 -j DROP$/)]);
  expect(action?.inject).toContain('--sport $ssh_port -j RETURN');
});

test('interface-down stops keepalived on a control-plane node and no process on a worker', () => {
  const stoppedBy = (host: string): unknown =>
    interfaceDown.effect(planOf(interfaceDown, [host], {})).processesDown;
  expect(stoppedBy(MASTER)).toEqual([{ host: MASTER, process: 'keepalived', how: 'stopped' }]);
  expect(stoppedBy(TOPOLOGY.hosts.at(-1)?.name ?? '')).toEqual([]);
});

test.each([
  ['eth0', 'dropped 7 incoming packets'],
  ['cilium_host', 'dropped 7 incoming packets, but Cilium may route the packets of pods past them'],
])('the evidence of a cut on a host with the interface %s', async (device, detail) => {
  const { folder, program, shell } = workbench();
  program('iptables', 'echo "-A chain -c 7 420 -j DROP"');
  program('arptables', '');
  writeFileSync(join(folder, device), '');
  const host = new FakeHost(MASTER).when('sh', ({ argv: [, , script = ''] }) =>
    shell(script.replace('/sys/class/net', folder)),
  );
  const call = { testbed: { host: () => host }, id: 'fault-1' } as unknown as FaultCall;
  expect(await checkDropCounters(call, MASTER, ['in'])).toMatchObject({ holds: true, detail });
});
