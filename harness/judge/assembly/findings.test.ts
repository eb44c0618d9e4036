import { describe, expect, test } from 'vitest';
import { changed, failed, inserted, isBetween } from '../../../test/fixtures/runs/altered.ts';
import { goodRun, HOLDER, NODES, SUCCESSOR, vipAddress } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import type { FaultEffect, JournalEvent } from '../../record/events.ts';
import { describeDesignWeaknesses } from './findings.ts';
import { judgeScenario } from './judge.ts';

describe('the findings of a run', () => {
  test('are only design weaknesses if the fault revealed nothing else', () => {
    expect(describeDesignWeaknesses(recordOf(goodRun()))).toEqual([
      'Design weakness: etcd with 2 members (quorum 2) tolerates no failure, the same as with 1 member: ' +
        'if any member fails, the API serves no writes and no consistent reads. ' +
        'Remedy: run 3 members, on hosts that fail independently.',
      expect.stringMatching(
        /^Design weakness: etcd shares 10-10-103-96.node, 10-10-103-97.node with the workload/,
      ),
      expect.stringMatching(/^Design weakness: the VIP is a \/24 on a \/23 network/),
    ]);
  });

  test('start with the measured effects of the fault', () => {
    const events = changed('sample', (sample) =>
      sample.probe === 'api-write' && isBetween(sample, 64_350, 87_000) ? failed(sample) : sample,
    );
    const { findings } = judgeScenario(recordOf(withEffect(events, { hostsDown: [NODES[0]] })));
    expect(findings.find((one) => one.startsWith('API writes'))).toMatch(
      /^API writes failed until the repair, because 2 etcd members need 2 for quorum; 10-10-103-96.node is down, 1 is left\.$/,
    );
    expect(findings.findIndex((one) => one.startsWith('Design'))).toBeGreaterThan(0);
  });

  test('include how long health endpoints reported success without etcd', () => {
    const events = changed('sample', (sample) => {
      const fromMs =
        sample.probe === 'api-write' ? 64_350 : sample.probe.startsWith('apiserver-') ? 68_000 : Infinity;
      return isBetween(sample, fromMs, 87_000) ? failed(sample) : sample;
    });
    const findings = describeDesignWeaknesses(recordOf(withEffect(events, { hostsDown: [NODES[0]] })));
    expect(findings).toContainEqual(
      expect.stringMatching(
        /^While no write succeeded, apiservers still reported that they were healthy: \/readyz for 3\.\d+ s/,
      ),
    );
  });

  test('include how long two hosts held the VIP', () => {
    const events = inserted(
      vipAddress(68_000, HOLDER, true, 'event'),
      vipAddress(72_500, HOLDER, false, 'event'),
    );
    const effect: FaultEffect = { cuts: [{ from: HOLDER, to: SUCCESSOR, traffic: 'vrrp' }] };
    const run = withEffect(events, effect).map((event) =>
      event.type === 'fault.prepared' ? { ...event, kind: 'drop-vrrp' } : event,
    );
    expect(judgeScenario(recordOf(run)).findings).toContain(
      `Two hosts held the VIP at the same time for 4.5 s: ${HOLDER} and ${SUCCESSOR} do not receive each other's adverts, so each becomes master.`,
    );
  });

  test('include the mistakes of the recorded keepalived configuration', () => {
    const changes = [
      { dropsPackets: 'vrrp_strict' as const },
      { authentication: 'PASS 2' },
      { preemptDelayS: 30 },
    ];
    const run = goodRun().map((event) =>
      event.type === 'vrrp.configured'
        ? { ...event, instances: event.instances.map((one, index) => ({ ...one, ...changes[index] })) }
        : event,
    );
    const findings = describeDesignWeaknesses(recordOf(run)).join('\n');
    expect(findings).toContain('Design mistake: with vrrp_strict, the host that holds the VIP');
    expect(findings).toContain('Design mistake: the hosts of virtual router 51 have different passwords');
    expect(findings).toContain('Design weakness: vrrp_instance VI_1 has a preempt_delay of 30 s');
  });

  test('are only topology weaknesses without a fault and without a keepalived configuration', () => {
    const bare = goodRun().filter(({ type }) => !type.startsWith('fault.') && type !== 'vrrp.configured');
    expect(describeDesignWeaknesses(recordOf(bare))).toHaveLength(3);
  });
});

function withEffect(events: readonly JournalEvent[], effect: FaultEffect): JournalEvent[] {
  return events.map((event) => (event.type === 'fault.prepared' ? { ...event, effect } : event));
}
