import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { goodRun, HOLDER, SUCCESSOR } from '../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../test/fixtures/runs/record-of.ts';
import { createHostLogReader } from './host-logs.ts';

const [scenario] = reportOf(goodRun()).scenarios;
if (!scenario) throw new Error('no scenario');
const { startedAt, startedAtMs, faults } = scenario.result;
const faultMs = Date.parse(startedAt) + (faults[0]?.injectedAtMs ?? NaN) - startedAtMs;

/** A line per second, in the format of journalctl. */
function log(fromS: number, toS: number): string {
  const lines = Array.from({ length: toS - fromS }, (_, index) => {
    const at = new Date(faultMs + (fromS + index + 0.5) * 1000);
    const month = at.toLocaleString('en', { month: 'short', timeZone: 'UTC' });
    const day = String(at.getUTCDate()).padStart(2, '0');
    return `${month} ${day} ${at.toISOString().slice(11, 23)}000 host kubelet[7]: second ${fromS + index}`;
  });
  return ['-- Journal begins --', ...lines, ''].join('\n');
}

test('the logs of the hosts concerned are shown around the fault', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-logs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  expect(createHostLogReader(folder)(scenario)).toEqual([]);
  // The second log does not reach back to the fault.
  for (const [host, text] of [
    [HOLDER, log(-100, 100)],
    [SUCCESSOR, log(50, 100)],
  ] as const) {
    mkdirSync(join(folder, 'hosts', host), { recursive: true });
    writeFileSync(join(folder, 'hosts', host, 'journal.log'), text);
  }
  const logs = createHostLogReader(folder)(scenario);
  expect(logs.map(({ file }) => file)).toEqual([`hosts/${HOLDER}/journal.log`]);
  const lines = logs[0]?.text.split('\n') ?? [];
  expect(lines).toHaveLength(41);
  expect(lines.slice(9, 12).map((line) => line.replace(/.*: /, ''))).toEqual([
    'second -1',
    `──── power-off on ${HOLDER} ────`,
    'second 0',
  ]);
});
