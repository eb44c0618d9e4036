// Tests of the safety rules for clusters that holdfast did not create, on real hosts: rejected faults, and fast healing when an abort condition
// is met.
import { beforeAll, describe, expect, test } from 'vitest';
import { Cluster } from '../../../harness/cluster/cluster.ts';
import { createSteadyStatePoller } from '../../../harness/cluster/state/steady.ts';
import { activeFaultIdsOn } from '../../../harness/faults/undo/on-host.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { ClusterRecorder } from '../../../harness/measure/recorder/cluster-recorder.ts';
import type { JournalEvent } from '../../../harness/record/events.ts';
import type { ScenarioDefinition } from '../../../harness/scenario/definition.ts';
import { executeScenario } from '../../../harness/scenario/execute.ts';
import { FaultInjector } from '../../../harness/scenario/injections.ts';
import { requireHealthy } from '../../../harness/scenario/safeguard.ts';
import type { SafetyPolicy } from '../../../harness/scenario/safety/policy.ts';
import { clockOriginNow, createRunClock } from '../../../harness/util/clock.ts';
import { EnvironmentError, UsageError } from '../../../harness/util/errors.ts';
import { waitFor } from '../../../harness/util/wait.ts';

const NODE = '10-10-103-96.node';
/** The reference design has two etcd members, so a fault on either node breaks the quorum. */
const CONSENT: SafetyPolicy = { yesBreak: 'reference', allowQuorumLoss: true };
const AN_HOUR_MS = 3_600_000;
/** Maximum time between a met abort condition and the start of healing. */
const AT_ONCE_MS = 1_000;

/** The same hosts, marked as an attached cluster. */
function asAttached(lab: Testbed): Testbed {
  return {
    descriptor: { ...lab.descriptor, provider: 'inventory' },
    hosts: lab.hosts,
    observer: lab.observer,
    host: (name) => lab.host(name),
    power: (name) => lab.power(name),
    watchdog: lab.watchdog,
  };
}

interface Recording {
  readonly events: JournalEvent[];
  readonly injections: FaultInjector;
}

function recording(cluster: Cluster, policy: SafetyPolicy): Recording {
  const events: JournalEvent[] = [];
  const recorder = {
    append: (event: JournalEvent): void => void (event.type !== 'pods' && events.push(event)),
  };
  const injections = new FaultInjector(cluster.testbed, recorder, createRunClock(clockOriginNow()), {
    policy,
    losesQuorum: true,
    cluster,
  });
  return { events, injections };
}

export function testSafety(created: () => Testbed): void {
  describe('an attached cluster', () => {
    let lab: Testbed;
    let attached: Testbed;
    let cluster: Cluster;

    const shell = async (script: string, host = NODE): Promise<string> =>
      (await lab.host(host).run(['sh', '-eu', '-c', script])).stdout.trim();

    /** Tries to isolate the node, which must be rejected without a change. @returns the error */
    const refused = async (policy: SafetyPolicy): Promise<Error> => {
      const { events, injections } = recording(cluster, policy);
      const wanted = { kind: 'isolate-host', targets: [NODE], params: {}, limitMs: AN_HOUR_MS };
      const error = await injections.inject(wanted).then(
        () => undefined,
        (thrown: unknown) => thrown,
      );
      await injections.healAll();
      expect(events.map(({ type }) => type).filter((type) => type !== 'snapshot')).toEqual(['fault.refused']);
      if (!(error instanceof Error)) throw new Error('it was not refused');
      return error;
    };

    beforeAll(async () => {
      lab = created();
      attached = asAttached(lab);
      cluster = await Cluster.attach(attached);
      return () => cluster.close();
    });

    test('is not changed without --yes-break', async () => {
      expect(await refused({})).toBeInstanceOf(UsageError);
      expect(await refused({ yesBreak: 'sed' })).toBeInstanceOf(UsageError);
      expect((await refused({ yesBreak: 'reference' })).message).toContain('etcd would lose its quorum');
      expect(await activeFaultIdsOn(lab.host(NODE))).toEqual([]);
    });

    test('gets a fault with --yes-break and is healed, and the check of systemd timers leaves nothing behind', async () => {
      const { events, injections } = recording(cluster, CONSENT);
      const wanted = { kind: 'isolate-host', targets: [NODE], params: {}, limitMs: AN_HOUR_MS };
      await injections.inject(wanted);
      expect(await activeFaultIdsOn(lab.host(NODE))).toHaveLength(1);
      expect(await injections.healAll()).toEqual([]);
      expect(events.map(({ type }) => type)).toEqual([
        'snapshot',
        'fault.prepared',
        'fault.injected',
        'fault.evidence',
        'fault.healed',
      ]);
      expect(await shell('ls -d /run/holdfast-timer* 2> /dev/null || true')).toBe('');
      expect(await shell("systemctl list-units --all --no-legend 'holdfast-timer-check*'")).toBe('');
    }, 60_000);

    test.each([
      [
        'there is no systemd-run',
        'mv /usr/bin/systemd-run /usr/bin/systemd-run.kept',
        /systemd-run.*not found/,
      ],
      [
        'systemd-run does nothing',
        "mv /usr/bin/systemd-run /usr/bin/systemd-run.kept; printf '#!/bin/sh\\n' > /usr/bin/systemd-run; chmod +x /usr/bin/systemd-run",
        /did not run within 8 s/,
      ],
      ['there is no flock', 'mv /usr/bin/flock /usr/bin/flock.kept', /has no flock/],
    ])(
      'rejects a fault on a host where %s',
      async (_what, spoil, reason) => {
        await shell(spoil);
        try {
          const error = await refused(CONSENT);
          expect(error).toBeInstanceOf(EnvironmentError);
          expect(error.message).toMatch(
            /^isolate-host on .* is refused: .* could not undo the fault by itself: /,
          );
          expect(error.message).toMatch(reason);
          expect(await activeFaultIdsOn(lab.host(NODE))).toEqual([]);
        } finally {
          await shell('for kept in /usr/bin/*.kept; do mv -f $kept ${kept%.kept}; done');
        }
      },
      60_000,
    );

    test('rejects a fault while another one is active on another host', async () => {
      const other = '10-10-102-93.master';
      await shell(
        'mkdir -p /var/lib/holdfast/undo; echo true > /var/lib/holdfast/undo/delay-0badcafe.sh',
        other,
      );
      try {
        expect((await refused(CONSENT)).message).toContain(`delay-0badcafe is still in force on ${other}`);
      } finally {
        await shell('rm /var/lib/holdfast/undo/delay-0badcafe.sh', other);
      }
    });

    test('rejects "holdfast inject" while it is not healthy', async () => {
      const master = '10-10-102-92.master';
      const steady = (): Promise<unknown> =>
        waitFor('steady state', { timeoutMs: 120_000, intervalMs: 1_000 }, createSteadyStatePoller(cluster));
      try {
        await steady();
        await requireHealthy(cluster);
        await shell('systemctl stop keepalived', master);
        await expect(requireHealthy(cluster)).rejects.toThrow(
          `reference is not healthy: keepalived runs on every master: no, not on ${master}`,
        );
      } finally {
        await shell('systemctl start keepalived', master);
        await steady();
      }
    }, 300_000);

    test('is healed immediately when an abort condition is met, even if the body continues', async () => {
      const events: JournalEvent[] = [];
      let late: unknown;
      const definition: ScenarioDefinition = {
        hypothesis: 'etcd keeps its quorum with one of two members',
        checks: [],
        faults: {
          stop: { fault: 'stop-process', target: 'node1', params: { process: 'etcd' } },
          isolation: { fault: 'isolate-host', target: 'node1' },
        },
        losesQuorum: true,
        async body({ inject }) {
          await inject('stop');
          // Ignores the abort signal and keeps running.
          await expect
            .poll(() => events.map(({ type }) => type), { timeout: 60_000 })
            .toContain('fault.healed');
          late = await inject('isolation').catch((thrown: unknown) => thrown);
        },
      };
      const recorder = { append: (event: JournalEvent) => void events.push(event) };
      const clock = createRunClock(clockOriginNow());
      const measuring = new ClusterRecorder({ testbed: attached, journal: recorder, clock });
      await executeScenario({
        name: 'ignores-abort',
        iteration: 1,
        seed: 1,
        definition,
        testbed: attached,
        safety: { ...CONSENT, abortWhen: ['api down 2s'] },
        recorder,
        measuring,
        clock,
        signal: new AbortController().signal,
        processes: { test: process.pid },
      });
      await measuring.stop();
      const abort = events.find((event) => event.type === 'safety.abort');
      const healed = events.find((event) => event.type === 'fault.healed');
      expect(abort).toMatchObject({ condition: 'api down 2s' });
      expect((healed?.fromMs ?? Infinity) - (abort?.atMs ?? 0)).toBeLessThan(AT_ONCE_MS);
      expect(events.find((event) => event.type === 'scenario.finished')).toMatchObject({
        error: expect.stringContaining('stopped by --abort-when') as string,
      });
      await expect
        .poll(() => late, { timeout: 20_000 })
        .toMatchObject({
          message: 'cannot inject isolate-host: the scenario has already been healed',
        });
      expect(await activeFaultIdsOn(lab.host(NODE))).toEqual([]);
    }, 300_000);
  });
}
