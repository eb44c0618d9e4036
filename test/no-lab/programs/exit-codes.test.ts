// The exit codes that docs/cli.md promises, from the real program, whatever reads its output. Needs no Docker Engine.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { RunResultFile } from '../../../harness/judge/result/result.ts';
import { buildReportFromJournal } from '../../../harness/report/reports.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const HOLDFAST = join(ROOT, 'bin/holdfast.mjs');
const RECORDED = join(ROOT, 'test/fixtures/runs/recorded');
const LIMIT = { timeout: 60_000 };

const reports = mkdtempSync(join(tmpdir(), 'exit-codes-'));
const PASSED = join(reports, 'passed');
const FAILED = join(reports, 'failed');
const INVALID = join(reports, 'invalid');
const NIGHTS = join(reports, 'nights');

beforeAll(() => {
  unpack('power-off-vip-holder-all-series', PASSED);
  unpack('v1.36.2-etcd-member-down', FAILED);
  // Without evidence that the fault took effect.
  unpack('power-off-vip-holder-all-series', INVALID, 'fault.evidence');
  const { result } = buildReportFromJournal(join(PASSED, 'journal.jsonl'));
  for (let day = 1; day <= 20; day += 1) writeNight(result, day, day === 20 ? 5000 : 0);
});
afterAll(() => rmSync(reports, { recursive: true }));

/** @param without a type of events to leave out */
function unpack(recording: string, folder: string, without = 'none'): void {
  mkdirSync(folder);
  const journal = gunzipSync(readFileSync(join(RECORDED, `${recording}.jsonl.gz`))).toString();
  const kept = journal.split('\n').filter((line) => !line.includes(`"type":"${without}"`));
  writeFileSync(join(folder, 'journal.jsonl'), kept.join('\n'));
}

/** The result of the run as that of one night in January, every outage longer by so much. */
function writeNight({ run, scenarios, ...rest }: RunResultFile, day: number, longerMs: number): void {
  const date = new Date(Date.UTC(2026, 0, day));
  const id = `${date.toISOString().slice(0, 10).replaceAll('-', '')}-020000-0001`;
  const night = {
    ...rest,
    run: { ...run, id, startedAt: date.toISOString() },
    scenarios: scenarios.map((scenario) => ({
      ...scenario,
      outages: scenario.outages.map((outage) => ({ ...outage, lowerMs: outage.lowerMs + longerMs })),
    })),
  };
  mkdirSync(join(NIGHTS, id), { recursive: true });
  writeFileSync(join(NIGHTS, id, 'result.json'), JSON.stringify(night));
}

type Output = 'terminal' | 'pipe' | 'closed pipe';

function start(argv: readonly string[], output: Output, env: NodeJS.ProcessEnv = {}): ChildProcess {
  const options = { cwd: ROOT, env: { ...process.env, ...env } };
  if (output === 'terminal') {
    // script(1) gives the program a terminal and passes its exit code on.
    const line = [process.execPath, HOLDFAST, ...argv].map((word) => `'${word}'`).join(' ');
    const typescript = ['--quiet', '--return', '--command', line, '/dev/null'];
    return spawn('script', typescript, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  }
  return spawn(process.execPath, [HOLDFAST, ...argv], { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
}

async function exitCode(argv: readonly string[], output: Output): Promise<unknown> {
  const child = start(argv, output);
  for (const stream of [child.stdout, child.stderr]) {
    if (output === 'closed pipe') stream?.destroy();
    else stream?.resume();
  }
  return ((await once(child, 'exit')) as unknown[])[0];
}

interface Example {
  readonly code: number;
  readonly argv: readonly string[];
}

const EXAMPLES: readonly Example[] = [
  { code: 0, argv: ['judge', PASSED] },
  { code: 0, argv: ['trend', '--reports', NIGHTS] },
  { code: 1, argv: ['judge', FAILED] },
  { code: 1, argv: ['judge', FAILED, '--json'] },
  { code: 1, argv: ['trend', '--reports', NIGHTS, '--gate'] },
  { code: 1, argv: ['lint'] },
  { code: 2, argv: ['judge', INVALID] },
  { code: 3, argv: ['judge', 'never', '--reports', reports] },
  { code: 3, argv: ['run', 'power-off-vip-hodler'] },
  { code: 3, argv: ['run', '--change', 'keepalived.advertInterval=soon'] },
  { code: 4, argv: ['run', '--reports', join(reports, 'new')] },
  { code: 4, argv: ['doctor'] },
];

describe.each<Output>(['terminal', 'pipe', 'closed pipe'])('with its output to a %s', (output) => {
  const options = { ...LIMIT, tags: output === 'pipe' ? [] : ['night'] };
  it.concurrent.each(EXAMPLES)('holdfast $argv exits with $code', options, async ({ argv, code }) => {
    expect(await exitCode(argv, output)).toBe(code);
  });
});

it.each([
  ['has colours', undefined, true],
  ['has none with NO_COLOR', '1', false],
])('the report on a terminal %s', LIMIT, async (_, NO_COLOR, expected) => {
  // Node.js itself shows fewer colours if CI is set.
  const env = { NO_COLOR, CI: undefined, FORCE_COLOR: undefined, TERM: 'xterm' };
  const run = start(['run', '--reports', join(reports, `colours-${expected}`)], 'terminal', env);
  const said = run.stdout === null ? '' : await text(run.stdout);
  expect(said).toContain('INVALID');
  expect(/\u001B\[3\dm/.test(said)).toBe(expected);
});

describe('a run that is interrupted', () => {
  it.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const)('by %s exits with %i', LIMIT, async (signal, code) => {
    // An engine that accepts connections and never answers keeps the run waiting.
    const silent = createServer().listen(0, '127.0.0.1');
    onTestFinished(() => void silent.close());
    await once(silent, 'listening');
    const { port } = silent.address() as AddressInfo;
    const connected = once(silent, 'connection');
    const env = { DOCKER_HOST: `tcp://127.0.0.1:${port}` };
    const run = start(['run', '--reports', join(reports, signal)], 'pipe', env);
    run.stdout?.resume();
    run.stderr?.resume();
    await connected;
    run.kill(signal);
    expect(await once(run, 'exit')).toEqual([code, null]);
  });
});

it('every exit code of docs/cli.md has an example here', () => {
  const [, table = ''] = readFileSync(join(ROOT, 'docs/cli.md'), 'utf8').split('## Exit codes');
  const documented = [...table.matchAll(/^\| (\d+)(?: \/ (\d+))? +\|/gm)].flatMap(([, ...codes]) =>
    codes.filter(Boolean).map(Number),
  );
  expect(documented).toEqual([...new Set(EXAMPLES.map(({ code }) => code)), 130, 143]);
});
