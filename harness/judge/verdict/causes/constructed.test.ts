// Causes in runs that tests alter: with the events that prove them, and without their mechanism.
import { describe, expect, test } from 'vitest';
import { changed } from '../../../../test/fixtures/runs/altered.ts';
import { BAD_RUNS } from '../../../../test/fixtures/runs/bad-runs.ts';
import { HOLDER, MOMENTS } from '../../../../test/fixtures/runs/good-run.ts';
import { runOf } from '../../../../test/fixtures/runs/record-of.ts';
import { recorded } from '../../../../test/fixtures/runs/recorded/read.ts';
import type { JournalEvent } from '../../../record/events.ts';
import { judgeRun } from '../../assembly/judge.ts';
import type { RunCause } from '../../result/causes.ts';

function causeOf(events: readonly JournalEvent[]): RunCause | undefined {
  const { causes = [] } = judgeRun(runOf(events));
  expect(causes.length).toBeLessThan(2);
  return causes[0];
}

describe('the health check of keepalived', () => {
  /** The host returns and takes the VIP back, but its apiserver only returns errors. */
  const withCheck = (command: string): readonly JournalEvent[] =>
    changed('sample', (sample) =>
      sample.probe === 'api-vip-new' && sample.atMs > MOMENTS.takenBackMs + 50 && sample.atMs < 94_500
        ? {
            ...sample,
            ok: false,
            failure: 'status',
            status: 500,
            detail: '[-]etcd failed',
            answeredBy: HOLDER,
          }
        : sample,
    ).map((event) => {
      if (event.type !== 'vrrp.configured') return event;
      const instances = event.instances.map((one) => {
        return { ...one, trackScripts: one.trackScripts.map((script) => ({ ...script, command })) };
      });
      return { ...event, instances };
    });

  test('accepts errors', () => {
    const cause = causeOf(withCheck('curl -sk -m 2 https://127.0.0.1:6443/healthz'));
    expect(cause?.name).toBe('blind-health-check');
    expect(cause?.remedy).toMatch(/^Add -f to curl in check_k8s_master on every host: .* within 4\.00 s/);
  });

  test('accepted errors on a cluster whose host took the VIP back before its apiserver was ready', () => {
    const events = recorded('v1.34.3-blind-check').events.map((event): JournalEvent => {
      return event.type === 'scenario.started' ? { ...event, limits: ['api outage 4s'] } : event;
    });
    expect(causeOf(events)).toMatchObject({ name: 'blind-health-check', scenarios: ['isolate-vip-holder'] });
  });

  test('is not to blame if it would fail', () => {
    expect(causeOf(withCheck('curl -fsk -m 2 https://127.0.0.1:6443/healthz'))).toBeUndefined();
  });
});

describe('kubelet', () => {
  /** It does not restart these containers, in a run in which cp-c has lost its apiserver and the VIP. */
  const withBackOff = (
    ...containers: readonly (readonly [host: string, name: string])[]
  ): RunCause | undefined => {
    const lines = containers.flatMap(([host, name]) => {
      const text = `"Error syncing pod, skipping" err="failed to \\"StartContainer\\" for \\"${name}\\" with CrashLoopBackOff: \\"back-off 1m20s restarting failed container=${name} pod=${name}-${host}_kube-system(6fbd1cc0)\\""`;
      return [570_000, 580_000].map((atMs) => ({ atMs, host, program: 'kubelet', text }) as const);
    });
    const events = recorded('v1.34.3-kube-vip').events.flatMap((event): JournalEvent[] => {
      if (event.type === 'scenario.started')
        return [{ ...event, checks: ['limits-kept'], limits: ['api outage 15s'] }];
      if (event.type !== 'scenario.finished') return [event];
      return [event, { type: 'logs.collected', atMs: event.atMs, lines, missing: [] }];
    });
    return judgeRun(runOf(events)).causes?.find(({ name }) => name === 'restart-back-off');
  };

  test('restarts kube-vip on no host that could take the VIP', () => {
    const cause = withBackOff(['cp-a', 'kube-vip'], ['cp-b', 'kube-vip']);
    expect(cause?.scenarios).toEqual(['kill-apiserver-on-vip-holder']);
    expect(cause?.steps.map(({ log }) => log?.host)).toEqual(['cp-a', 'cp-b']);
    expect(cause?.effectMs).toBe(80_000);
    expect(cause?.remedy).toMatch(/^Set vip_leaseduration=24 \(now 15\)/);
  });

  test('is no cause if another host could take the VIP, or if nothing misses the program', () => {
    expect(withBackOff(['cp-a', 'kube-vip'])).toBeUndefined();
    expect(withBackOff(['cp-a', 'etcd'], ['cp-b', 'my-app'])).toBeUndefined();
  });
});

test('other work on the machine explains a failure that nothing else does', () => {
  const twice = BAD_RUNS.find(({ wrong }) => wrong === 'a second master held the VIP for two seconds');
  const busy = (share: number): readonly JournalEvent[] =>
    (twice?.events() ?? []).map((event) => {
      if (event.type === 'sample' && event.probe === 'control') return { ...event, durationMs: 400 };
      if (event.type !== 'machine') return event;
      const { cores } = event;
      return { ...event, busyCores: cores, labCores: (1 - share) * cores, harnessCores: 0 };
    });
  expect(causeOf(busy(0.1))).toBeUndefined();
  expect(causeOf(busy(0.5))?.name).toBe('busy-machine');
});
