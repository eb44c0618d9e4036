// Reports of a cluster that others changed while holdfast measured it.
import { expect, test } from 'vitest';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { reportOf, reportOfText } from '../../../../test/fixtures/runs/record-of.ts';
import { recordedText } from '../../../../test/fixtures/runs/recorded/read.ts';
import { sampleAt } from '../../../../test/fixtures/runs/sample-at.ts';
import type { JournalEvent, ProbeDefinition, ScenarioStarted } from '../../../record/events.ts';
import { renderTerminal } from '../terminal.ts';

const END_MS = 60_000;
const PROBE: ProbeDefinition = {
  ...{ name: 'api-vip-new', kind: 'https', url: 'https://api.example.com/readyz', connection: 'new' },
  ...{ capability: 'api', intervalMs: 100, timeoutMs: 1_000 },
};
const KEPT: ProbeDefinition = { ...PROBE, name: 'api-vip-reused', connection: 'reused' };
const SHOP: ProbeDefinition = { ...PROBE, name: 'shop', capability: 'own' };

/** The API is down from 20 to 29 s, kept connections from 20 to 30 s, and the shop at 40 s. */
function watchedRun(started: Partial<ScenarioStarted> = {}, rejected = false): JournalEvent[] {
  const [run] = goodRun();
  if (run?.type !== 'run.started') throw new Error('no run');
  const isDown = (probe: string, atMs: number): boolean =>
    probe === 'shop' ? atMs === 40_000 : atMs >= 20_000 && atMs < (probe === 'api-vip-new' ? 29_000 : 30_000);
  const loginExpires = true;
  const probes = [{ ...PROBE, loginExpires }, { ...KEPT, loginExpires }, SHOP] as const;
  const samples = Array.from({ length: END_MS / 100 }, (_, index) => index * 100).flatMap((atMs) =>
    probes.map(({ name }): JournalEvent => {
      const sample = sampleAt(atMs, !isDown(name, atMs), 5, name);
      return rejected && !sample.ok ? { ...sample, failure: 'status', status: 401 } : sample;
    }),
  );
  const pod = (atMs: number, version: string): JournalEvent => ({
    ...{ type: 'pod', atMs, pod: 'kube-system/kube-apiserver-cp-1', node: 'cp-1' },
    ...{ phase: 'Running', ready: true, version },
  });
  const watch = (atMs: number, change: 'opened' | 'closed'): JournalEvent => {
    return { type: 'cluster.watch', atMs, host: 'api.example.com', change };
  };
  const noise = { latenessMsP99: 1, latenessMsMax: 1, eventLoopStallMsMax: 0, lost: 0, proberCpuShare: 0 };
  return [
    { ...run, provider: 'kubeconfig', plan: ['watch'], topology: { ...run.topology, name: 'prod' } },
    {
      ...{
        type: 'scenario.started',
        atMs: 0,
        scenario: 'watch',
        iteration: 1,
        hypothesis: 'What clients saw.',
      },
      ...{ checks: ['scenario-completed'], faultless: true, changedByOthers: true },
      ...started,
    },
    { type: 'probes.started', atMs: 0, probes },
    { type: 'command', atMs: 1_000, line: './upgrade.sh' },
    ...[watch(0, 'opened'), pod(0, 'v1.33.4'), watch(20_000, 'closed')],
    ...[watch(29_500, 'opened'), pod(29_600, 'v1.34.3')],
    ...samples,
    { type: 'command', atMs: 50_000, line: './upgrade.sh', exitCode: 7 },
    { type: 'noise', atMs: END_MS, windowMs: END_MS, stealShare: 0, wallClockStepMs: 0, ...noise },
    { type: 'probes.stopped', atMs: END_MS, ordered: true, reason: '' },
    { type: 'scenario.finished', atMs: END_MS, scenario: 'watch', iteration: 1 },
    { type: 'run.finished', atMs: END_MS, finishedAt: '2026-01-31T06:28:20.397Z' },
  ];
}

test('without limits, a report says what clients saw and what happened, and judges nothing', () => {
  const events = watchedRun();
  events.splice(-2, 0, { type: 'note', atMs: 15_000, text: 'draining cp-1', by: 'user' });
  const report = reportOf(events);
  const lanes = report.scenarios[0]?.chart.rows.map(({ name }) => name);
  expect(lanes).toEqual(expect.arrayContaining(['notes', 'changes of cp-1']));
  const text = renderTerminal(report);
  expect(text).toContain(
    'WATCHED Clients saw 2 outages; in the longest, the API did not answer for 8.9 s; the command failed with exit code 7.\n',
  );
  expect(text).toContain(
    ' UTC: the API did not answer for 8.9–9.1 s while kube-apiserver on cp-1 went from v1.33.4 to v1.34.3. Reason: no answer within 1.0 s. Last note: draining cp-1.\n',
  );
  expect(text).toMatch(/ UTC: shop was down for up to 200 ms\. Reason: .* Last note: draining cp-1\.\n/);
  expect(text).toMatch(/Command +\.\/upgrade\.sh\n +exit code 7\n/);
  expect(text).toContain('\nwatch\n');
  // Kept connections failed for the same reason.
  expect(text).not.toContain('kept connections');
  expect(text).not.toMatch(/PASS|FAIL|VIP had|restored|Reproduce/);
});

test('each note begins a step, with the outages that began in it', () => {
  const events = watchedRun();
  const note = (atMs: number, text: string): JournalEvent => ({ type: 'note', atMs, text, by: 'user' });
  events.splice(-2, 0, note(15_000, 'draining cp-1'), note(19_500, 'upgrading cp-1'), note(35_000, 'cp-2'));
  const lines = renderTerminal(reportOf(events))
    .split('\n')
    .map((line) => line.trimStart());
  const from = lines.findIndex((line) => line.startsWith('step '));
  expect(lines.slice(from, from + 4).map((line) => line.split(/ {2,}/))).toEqual([
    ['step', 'duration', 'outages that began in it'],
    ['draining cp-1', '4.5 s', 'no outage'],
    ['upgrading cp-1', '15.5 s', 'the API was down for 8.9–9.1 s'],
    ['cp-2', '25.0 s', 'shop was down for up to 200 ms'],
  ]);
});

test('a recorded upgrade: the longest outages have their cause, and each step its cost', () => {
  const text = renderTerminal(reportOfText(recordedText('v1.33.4-watched-upgrade')));
  const lines = text.split('\n').map((line) => line.trimStart());
  const outages = lines.filter((line) => / UTC: .* Reason: /.test(line));
  expect(outages).toHaveLength(10);
  expect(outages[0], 'it broke the limit').toContain('17:10:32');
  const upgraded = 'kube-apiserver on 10-10-102-91.master went from v1.33.4 to v1.34.3';
  expect(outages).toEqual(
    expect.arrayContaining([
      expect.stringContaining(
        `17:10:32 UTC: the API was down again and again while ${upgraded}: 65 of 106 requests`,
      ),
      expect.stringMatching(/^17:12:15 UTC: .* while 10-10-102-91\.master became NotReady\./),
      expect.stringMatching(
        /^17:16:19 UTC: the API did not answer again and again .*: 42 of 51 requests failed within 5\.0 s/,
      ),
    ]),
  );
  expect(lines).toContain('And 1 shorter one.');
  const steps = lines.filter((line) => line.startsWith('10-10-102-91.master: '));
  expect(steps.map((line) => line.split(/ {2,}/).slice(1))).toEqual([
    ['7.9 s', 'the API was down (some requests) for 3.5–3.7 s'],
    ['1 min 43 s', 'the API was down (some requests) 3 times, for 12.2–12.8 s in all'],
    ['1 min 12 s', 'the API was down for 700–900 ms'],
    ['1.9 s', 'no outage'],
  ]);
});

test('limits are judged', () => {
  const limits = { checks: ['scenario-completed', 'limits-kept'], limits: ['api outage 5s'] };
  const report = reportOf(watchedRun(limits));
  expect(report.result.verdict).toBe('fail');
  expect(renderTerminal(report)).toMatch(
    /^FAIL At .* the API did not answer for 8\.9 s; your limit is 5 s; [^]*The outage at .* broke your limit\.\n +→ Look into this change: kube-apiserver[^]*\nFails {2}06:27:40 [^]*\n {7}06:28:00 /m,
  );
});

test('requests with expired credentials are a gap, and no outage, except for services with a login of their own', () => {
  const report = reportOf(watchedRun({}, true));
  const [scenario] = report.result.scenarios;
  expect(scenario?.outages.map(({ probe }) => probe)).toEqual(['shop']);
  expect(scenario?.findings.join()).toMatch(
    /^Doubtful: Nothing was measured for 9.* the API rejected the login/,
  );
  expect(renderTerminal(report)).not.toContain('the API was down');
});

test('the name of a probe does not make it a client in a pod', () => {
  const events = watchedRun();
  const probe: ProbeDefinition = { ...PROBE, name: 'service-from-eu', capability: 'own' };
  const samples = Array.from({ length: 100 }, (_, index) =>
    sampleAt(index * 100, index % 50 < 30, 5, probe.name),
  );
  const started = { type: 'probes.started', atMs: 0, probes: [probe] } as const;
  const text = renderTerminal(reportOf([...events.slice(0, 3), started, ...samples, ...events.slice(3)]));
  expect(text).toContain('service-from-eu was down');
  expect(text).not.toContain('pods on');
});

test('outages in pods on several nodes at about the same time are one line', () => {
  const events = watchedRun();
  const inPod = (node: string): ProbeDefinition => {
    return {
      ...PROBE,
      name: `kubernetes-from-${node}`,
      capability: 'service',
      authenticated: true,
      from: node,
    };
  };
  const probes = ['w1', 'w2'].map(inPod);
  // w1 at 10 s, w1 and w2 from 30 s on, with interruptions.
  const isDown = (name: string, atMs: number): boolean =>
    (atMs === 10_000 && name.endsWith('w1')) ||
    (atMs >= 30_000 && atMs < 31_000) ||
    (atMs >= 35_000 && atMs < 38_000 && name.endsWith('w2'));
  const samples = Array.from({ length: END_MS / 100 }, (_, index) => index * 100).flatMap((atMs) =>
    probes.map(({ name }) => sampleAt(atMs, !isDown(name, atMs), 5, name)),
  );
  const text = renderTerminal(
    reportOf([
      ...events.slice(0, 3),
      { type: 'probes.started', atMs: 0, probes },
      ...samples,
      ...events.slice(3),
    ]),
  );
  const lines = text.split('\n').filter((line) => line.includes('UTC: pods on'));
  expect(lines).toEqual([
    expect.stringMatching(/: pods on w1 could not reach the API for up to \d+ ms/),
    expect.stringMatching(
      /: pods on 2 nodes could not reach the API, on w2 .*: 40 of 80 requests failed within 7\.9 s/,
    ),
  ]);
});

test.each(['network', 'sleep'] as const)(
  'an outage is not that of the cluster if this machine was away: %s',
  (why) => {
    const events = watchedRun();
    events.splice(-2, 0, { type: 'away', fromMs: 21_000, atMs: 21_500, why });
    const [scenario] = reportOf(events).result.scenarios;
    expect(scenario?.outages.map(({ probe }) => probe)).toEqual(['shop']);
    expect(scenario?.findings).toEqual([
      expect.stringMatching(
        /^Doubtful: Nothing was measured for 9.10 s from 2026-[-\d]+ \d\d:\d\d:\d\d UTC: this machine /,
      ),
    ]);
  },
);
