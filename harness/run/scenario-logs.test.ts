import { expect, test } from 'vitest';
import { FOUND } from '../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY } from '../../test/fixtures/runs/good-run-plan.ts';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR } from '../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../test/fixtures/runs/record-of.ts';
import { fakeLab } from '../../test/support/hosts/fake-lab.ts';
import { judgeScenario } from '../judge/assembly/judge.ts';
import { localClockId } from '../measure/clock/clock-reader.ts';
import { clockOriginNow, createRunClock } from '../util/clock.ts';
import { collectScenarioLogs } from './scenario-logs.ts';

/** The run began 100 s ago. */
const now = clockOriginNow();
const origin = {
  monotonicNs: String(BigInt(now.monotonicNs) - 100_000_000_000n),
  epochMs: now.epochMs - 100_000,
};
const { faultFromMs, takenOverMs } = MOMENTS;

function logged(atMs: number, text: string): string {
  return `${((origin.epochMs + atMs) / 1000).toFixed(6)} host Keepalived_vrrp[7]: ${text}\n`;
}

test('lines of all hosts get the time of the run, and a host without an answer is named', async () => {
  const program = { program: 'keepalived', supervisor: 'systemd', unit: 'keepalived' } as const;
  const components = [HOLDER, SUCCESSOR].map((host) => ({ host, ...program }));
  const lab = fakeLab({ ...TOPOLOGY, cluster: { ...FOUND, components } });
  for (const host of lab.hosts) {
    host.when(() => true, { exitCode: 255, stderr: 'no route to host' });
  }
  const answers = {
    [HOLDER]: [
      `@@ system journal\n${logged(faultFromMs + 7_000, 'Journal started')}`,
      `@@ unit=keepalived\n${logged(takenOverMs + 9_000, 'Entering BACKUP STATE')}`,
    ],
    [SUCCESSOR]: [
      `@@ system journal\n${logged(0, 'Journal started')}`,
      `@@ unit=keepalived\n${logged(faultFromMs - 6_000, 'error long before')}`,
      logged(takenOverMs, 'Entering MASTER STATE, password=hunter2'),
      logged(takenOverMs + 1, 'Opening file keepalived.conf'),
      logged(takenOverMs + 2, `error ${'x'.repeat(1000)} at the end`),
    ],
  };
  for (const [name, stdout] of Object.entries(answers)) {
    lab
      .host(name)
      .when((argv) => argv.join().includes('/var/log/containers'), { stdout: stdout.join('') })
      .when((argv) => argv.join().includes('boot_id'), {
        stdout: `kernel ${localClockId() ?? ''} 1\n`,
        hangs: true,
      });
  }
  const result = judgeScenario(recordOf(goodRun()));
  const { lines, missing } = await collectScenarioLogs(lab, result, createRunClock(origin));
  expect(lines.map(({ host, text }) => [host, text.slice(0, 30)])).toEqual([
    [SUCCESSOR, 'Entering MASTER STATE, passwor'],
    [SUCCESSOR, `error ${'x'.repeat(24)}`],
    [HOLDER, 'Entering BACKUP STATE'],
  ]);
  expect(Math.abs((lines[0]?.atMs ?? 0) - takenOverMs)).toBeLessThan(50);
  expect(lines[0]?.text).toBe('Entering MASTER STATE, password=***');
  expect(lines[1]?.text).toMatch(/^.{450,550}at the end$/);
  expect(missing.slice(0, 1)).toEqual([`${HOLDER}, system journal: no lines before 7.00 s after the fault`]);
  expect(missing.slice(1)).toHaveLength(lab.hosts.length - 2);
  expect(missing.at(-1)).toContain('no route to host');
});
