// Restarts are accepted only if the injected faults explain them.
import { describe, expect, test } from 'vitest';
import { changed } from '../../../../test/fixtures/runs/bad-runs.ts';
import { FOUND } from '../../../../test/fixtures/runs/found-topology.ts';
import { goodRun, HOLDER, NODES, SUCCESSOR, THIRD } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import { withFinalVitals } from '../../../../test/fixtures/runs/vitals-runs.ts';
import type { FaultEffect, JournalEvent, ScenarioRecord } from '../../../record/events.ts';
import type { CheckJudgement } from '../check.ts';
import { clockSteady } from './clock-steady.ts';
import { onlyDeclaredFaults } from './only-declared-faults.ts';

test('the only reboot in the good run is explained by its fault', () => {
  const record = recordOf(goodRun());
  expect(onlyDeclaredFaults.judge(record)).toMatchObject({
    verdict: 'pass',
    measured: { value: 0 },
    explanation: expect.stringMatching(/on 5 hosts: 1 change, explained by the faults/) as string,
  });
  expect(clockSteady.judge(record)).toMatchObject({ verdict: 'pass', measured: { value: 0, unit: 'ms' } });
});

describe('a restart', () => {
  test.each([
    ['kube-scheduler', 'pass'],
    ['keepalived.service', 'invalid'],
  ])('of %s that did not run before is judged %s', (what, verdict) => {
    const events = changed('vitals', (event) => {
      const { [what]: life, ...others } = event.lives[THIRD] ?? {};
      expect(life).toBeDefined();
      return event.when === 'before' ? { ...event, lives: { ...event.lives, [THIRD]: others } } : event;
    });
    expect(onlyDeclaredFaults.judge(recordOf(events))).toMatchObject({ verdict });
  });

  test.each([
    ['kube-scheduler', 'pass'],
    ['kubelet', 'invalid'],
  ] as const)(
    'of a unit that contains %s is judged %s after the loss of another host',
    (program, verdict) => {
      const record = recordOf(
        withFinalVitals(THIRD, (lives) => ({ ...lives, 'k3s.service': 'active since 81300.00' })),
      );
      const cluster = {
        ...FOUND,
        components: ([program, 'containerd'] as const).map(
          (one) => ({ host: THIRD, program: one, supervisor: 'systemd', unit: 'k3s' }) as const,
        ),
      };
      const run = { ...record.run, topology: { ...record.run.topology, cluster } };
      expect(onlyDeclaredFaults.judge({ ...record, run })).toMatchObject({ verdict });
    },
  );

  test.each([
    ['kube-apiserver', 'pass'],
    ['kube-scheduler', 'invalid'],
  ] as const)('of rke2-server and its kubelet is judged after the loss of its %s: %s', (process, verdict) => {
    const restarted = { 'rke2-server.service': 'active since 81300.00', kubelet: 'since 8130000' };
    const effect = { processesDown: [{ host: THIRD, process, how: 'killed' }] } as const;
    const events = withFinalVitals(THIRD, (lives) => ({ ...lives, ...restarted })).map((event) =>
      event.type === 'fault.prepared' ? { ...event, effect: { ...event.effect, ...effect } } : event,
    );
    const record = recordOf(events);
    const components = [
      { host: THIRD, program: 'kubelet', supervisor: 'parent', unit: 'rke2-server' },
    ] as const;
    const topology = {
      ...record.run.topology,
      cluster: { ...FOUND, distribution: 'RKE2', components } as const,
    };
    expect(onlyDeclaredFaults.judge({ ...record, run: { ...record.run, topology } })).toMatchObject({
      verdict,
    });
  });

  test('of a process is not listed separately if its host rebooted', () => {
    const events = withFinalVitals(THIRD, (lives) => ({
      ...lives,
      boot: '81299.02',
      'kubelet.service': 'active since 81300.00',
    }));
    expect(onlyDeclaredFaults.judge(recordOf(events))).toMatchObject({
      measured: { value: 1 },
      explanation: `Not explained by the faults: ${THIRD} rebooted.`,
    });
  });

  test.each<[string, FaultEffect, host: string, what: string, verdict: string]>([
    [
      'is explained if the fault stopped the process',
      { processesDown: [{ host: THIRD, process: 'keepalived' }] },
      THIRD,
      'keepalived.service',
      'pass',
    ],
    [
      'is not explained if the fault stopped the same process on another host',
      { processesDown: [{ host: SUCCESSOR, process: 'keepalived' }] },
      THIRD,
      'keepalived.service',
      'invalid',
    ],
    [
      'of a leader is explained if an apiserver was down, because it may lose its lease',
      { processesDown: [{ host: SUCCESSOR, process: 'kube-apiserver' }] },
      THIRD,
      'kube-scheduler',
      'pass',
    ],
    [
      'of a leader is not explained if only a kubelet was down',
      { processesDown: [{ host: NODES[0], process: 'kubelet' }] },
      THIRD,
      'kube-scheduler',
      'invalid',
    ],
    [
      'of an apiserver is explained if an etcd member was down',
      { hostsDown: [NODES[0]] },
      THIRD,
      'kube-apiserver',
      'pass',
    ],
    [
      'of an apiserver is not explained if only another master was down',
      { hostsDown: [SUCCESSOR] },
      THIRD,
      'kube-apiserver',
      'invalid',
    ],
    [
      'of a process is explained if its host was frozen',
      { hostsFrozen: [THIRD] },
      THIRD,
      'kubelet.service',
      'pass',
    ],
    ['of a host is not explained if it was only frozen', { hostsFrozen: [THIRD] }, THIRD, 'boot', 'invalid'],
    [
      'by the OOM killer is explained if the fault used up the memory',
      { impaired: [{ host: THIRD, by: 'memory' }] },
      THIRD,
      'OOM kills',
      'pass',
    ],
    [
      'of a container is explained if its runtime was stopped',
      { processesDown: [{ host: THIRD, process: 'containerd' }] },
      THIRD,
      'kube-apiserver',
      'pass',
    ],
    [
      'of a leader is explained if VRRP adverts were lost, because the VIP may move',
      { cuts: [{ from: HOLDER, to: SUCCESSOR, traffic: 'vrrp' }] },
      THIRD,
      'kube-controller-manager',
      'pass',
    ],
    ['is not explained by a fault without any effect', {}, THIRD, 'kubelet.service', 'invalid'],
  ])('%s', (_, effect, host, what, verdict) => {
    expect(judgedWith(effect, host, what)).toMatchObject({ verdict });
  });

  test('of keepalived is explained by the guard only if there is one', () => {
    const effect: FaultEffect = { processesDown: [{ host: THIRD, process: 'kubelet', how: 'stopped' }] };
    const { run, ...rest } = recordWith(effect, THIRD, 'keepalived.service');
    const guarded = { ...rest, run: { ...run, topology: { ...run.topology, guard: 'on' as const } } };
    expect(onlyDeclaredFaults.judge({ ...rest, run })).toMatchObject({ verdict: 'invalid' });
    expect(onlyDeclaredFaults.judge(guarded)).toMatchObject({ verdict: 'pass' });
  });

  test('on the target of a fault without a recorded effect is explained', () => {
    const events = changed('fault.prepared', ({ type, atMs, id, kind, target, params }) => ({
      type,
      atMs,
      id,
      kind,
      target,
      params,
    }));
    expect(onlyDeclaredFaults.judge(recordOf(events))).toMatchObject({ verdict: 'pass' });
  });
});

function judgedWith(effect: FaultEffect, host: string, what: string): CheckJudgement {
  return onlyDeclaredFaults.judge(recordWith(effect, host, what));
}

/** The good run with the given effect of the fault and a single restart. */
function recordWith(effect: FaultEffect, host: string, what: string): ScenarioRecord {
  const restarted = what === 'OOM kills' ? '3' : 'active since 81333.00';
  const events = goodRun().map((event): JournalEvent => {
    if (event.type === 'fault.prepared') return { ...event, effect };
    if (event.type !== 'vitals' || event.when === 'before') return event;
    const before = goodRun().find((one) => one.type === 'vitals');
    const lives = before?.type === 'vitals' ? before.lives : {};
    return { ...event, lives: { ...lives, [host]: { ...lives[host], [what]: restarted } } };
  });
  return recordOf(events);
}
