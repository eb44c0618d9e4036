// Merges recorded scenarios, split into shards, with the real program, and compares the result with that of the undivided run.
import { fork, spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test as base } from 'vitest';
import { parseRun } from '../../fixtures/runs/record-of.ts';
import type { RunResultFile } from '../../../harness/judge/result/result.ts';
import type { JournalEvent, RunStarted } from '../../../harness/record/events.ts';
import { withDefaultHooks } from '../../../harness/run/caller.ts';
import type { ClusterBuildMethod } from '../../../harness/run/labs/cluster-builder.ts';
import { runOnParallelLabs } from '../../../harness/run/shards/parallel-labs.ts';
import { scenariosOfShard } from '../../../harness/run/shards/shards.ts';
import { SUITES } from '../../../scenarios/suites.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const LIMIT = { timeout: 60_000, tags: ['night'] };

/** These were recorded in one run, in this order. */
const SCENARIOS = ['cut-vip-holder-from-etcd', 'drop-vrrp-only', 'power-off-vip-holder', 'etcd-member-down'];
const PASSED = 'power-off-vip-holder';
const recorded = new Map(
  SCENARIOS.map((name) => {
    const packed = readFileSync(join(ROOT, `test/fixtures/runs/recorded/v1.36.2-${name}.jsonl.gz`));
    return [name, parseRun(gunzipSync(packed).toString())];
  }),
);

const test = base.extend<{ folder: string }>({
  folder: async ({}, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-merge-'));
    await use(folder);
    rmSync(folder, { recursive: true });
  },
});

/** Writes the journal of a run with these scenarios. */
function record(folder: string, scenarios: readonly string[], changes: Partial<RunStarted> = {}): string {
  const runs = scenarios.flatMap((name) => recorded.get(name) ?? []);
  const [first] = runs;
  if (!first) throw new Error('no such recording');
  const events: JournalEvent[] = [
    { ...first.run, plan: scenarios, ...changes },
    ...runs.flatMap((run, index) =>
      run.events.filter(({ type }) => index === 0 || type !== 'lab.ready').slice(1),
    ),
    { type: 'run.finished', atMs: 1_500_000, finishedAt: '2026-12-17T07:12:37.000Z' },
  ];
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'journal.jsonl'), events.map((event) => `${JSON.stringify(event)}\n`).join(''));
  return folder;
}

/** Writes one folder per shard, as CI jobs do. */
function recordShards(folder: string, wholePlan: readonly string[], total: number): string[] {
  return Array.from({ length: total }, (_, index) => {
    const shard = { current: index + 1, total, wholePlan };
    const id = `20261217-064737-000${index}`;
    const reports = join(folder, `shard-${index + 1}`);
    mkdirSync(reports, { recursive: true });
    symlinkSync(id, join(reports, 'latest'));
    return record(join(reports, id), scenariosOfShard(wholePlan, shard), { id, shard });
  });
}

function holdfast(...argv: readonly string[]): { code: number | null; out: string; err: string } {
  const options = { encoding: 'utf8', maxBuffer: 2 ** 28 } as const;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(ROOT, 'bin/holdfast.mjs'), ...argv],
    options,
  );
  return { code: status, out: stdout, err: stderr };
}

function merge(folder: string, ...shards: readonly string[]): { code: number | null; result: RunResultFile } {
  const { code, out, err } = holdfast(
    'merge-reports',
    ...shards,
    '--reports',
    join(folder, 'merged'),
    '--json',
  );
  expect(err).toBe('');
  return { code, result: JSON.parse(out) as RunResultFile };
}

describe('the merged run', () => {
  test('has the results of the undivided run', LIMIT, ({ folder }) => {
    recordShards(join(folder, 'shards'), SCENARIOS, 4);
    const whole = JSON.parse(
      holdfast('report', record(join(folder, 'whole'), SCENARIOS), '--json').out,
    ) as RunResultFile;
    const { code, result } = merge(folder, join(folder, 'shards'));
    expect(result.scenarios.map(({ verdict }) => verdict)).toContain('fail');
    expect(result.scenarios).toEqual(whole.scenarios);
    expect(result.noise.lostSamples).toBe(whole.noise.lostSamples);
    expect(result).toMatchObject({ verdict: whole.verdict, cleanliness: whole.cleanliness });
    expect(result.run.interrupted).toBeUndefined();
    expect(code).toBe(holdfast('judge', join(folder, 'whole')).code);
  });

  test('is one run for the other commands, with all reports', LIMIT, ({ folder }) => {
    recordShards(join(folder, 'shards'), SCENARIOS, 2);
    const { result } = merge(folder, join(folder, 'shards'));
    const reports = join(folder, 'merged');
    expect(readdirSync(reports).toSorted()).toEqual([result.run.id, 'latest']);
    expect(readdirSync(join(reports, 'latest'))).toEqual(
      expect.arrayContaining([
        'journal.jsonl',
        'junit.xml',
        'metrics.prom',
        'report.html',
        'report.md',
        'result.json',
      ]),
    );
    expect(JSON.parse(holdfast('report', 'latest', '--reports', reports, '--json').out)).toEqual(result);
    const trend = JSON.parse(holdfast('trend', '--reports', reports, '--json').out) as { fresh: unknown[] };
    expect(trend.fresh).toMatchObject([
      { id: result.run.id, scenarios: SCENARIOS.map((name) => ({ name })) },
    ]);
  });

  test('passes only if every shard is there and complete', LIMIT, ({ folder }) => {
    // The same scenario twice, because it is the only one that passed.
    const wholePlan = [PASSED, PASSED];
    const shards = [1, 2].map((current) => {
      const shard = { current, total: 2, wholePlan };
      return record(join(folder, String(current)), [PASSED], { id: `20261217-064737-000${current}`, shard });
    });
    const [first = '', second = ''] = shards;
    expect(merge(folder, first, second)).toMatchObject({ code: 0, result: { verdict: 'pass' } });

    const missing = merge(folder, first);
    expect(missing).toMatchObject({ code: 2, result: { verdict: 'inconclusive' } });
    expect(missing.result.run).toMatchObject({
      interrupted: 'shard 2 of 2: missing',
      shards: [{ shard: 1, run: '20261217-064737-0001' }, { shard: 2 }],
    });

    const journal = join(second, 'journal.jsonl');
    truncateSync(journal, readFileSync(journal).length - 20);
    const killed = merge(folder, first, second);
    expect(killed).toMatchObject({ code: 2, result: { verdict: 'inconclusive' } });
    expect(killed.result.run.interrupted).toMatch(/^shard 2 of 2: the record ends .* the run was killed/);
    expect(killed.result.scenarios.map(({ verdict }) => verdict)).toEqual(['pass', 'pass']);
  });
});

test('holdfast run --shard records what merge-reports needs', LIMIT, ({ folder }) => {
  // Without an engine, the run ends before its first scenario.
  const reports = ['1/2', '2/2'].map((shard, index) => {
    const path = join(folder, String(index));
    expect(holdfast('run', 'quick', '--shard', shard, '--reports', path).code).toBe(4);
    return path;
  });
  const { code, result } = merge(folder, ...reports);
  expect(code).toBe(2);
  expect(result.run.interrupted).toMatch(/^shard 1 of 2: .*\n(.*\n)*shard 2 of 2: /);
  const junit = readFileSync(join(folder, 'merged/latest/junit.xml'), 'utf8');
  for (const name of SUITES['quick'] ?? []) expect(junit).toContain(`classname="not started" name="${name}"`);
});

test('holdfast run --workers makes one report of its parts', LIMIT, async ({ folder }) => {
  recordShards(join(folder, 'shards'), SCENARIOS, 2);
  // In place of the program that creates a cluster for each part.
  const part = join(folder, 'part.mjs');
  writeFileSync(
    part,
    `import { cpSync } from 'node:fs';
process.once('message', ({ shard, reports, scenarios }) => {
  cpSync(${JSON.stringify(join(folder, 'shards/shard-'))} + shard.current, reports, { recursive: true, verbatimSymlinks: true });
  process.send('scenarios: ' + scenarios.length, () => process.exit());
});`,
  );
  const said: string[] = [];
  const caller = withDefaultHooks({ note: (text) => void said.push(text) });
  const request = {
    scenarios: SCENARIOS,
    reports: join(folder, 'merged'),
    command: 'holdfast run nightly --workers 2',
    seed: 7,
    build: { openProvider: () => Promise.resolve() } as unknown as ClusterBuildMethod,
  };
  const { result, failure } = await runOnParallelLabs({}, request, { workers: 2, caller }, () =>
    fork(part, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] }),
  );
  expect(failure).toBeUndefined();
  expect(said.toSorted()).toEqual(['1: scenarios: 4', '2: scenarios: 4']);
  expect(result.scenarios.map(({ name }) => name).toSorted()).toEqual(SCENARIOS.toSorted());
  expect(readFileSync(join(folder, 'merged/latest/report.md'), 'utf8')).toContain(
    'holdfast run nightly --workers 2 --seed 7\n',
  );
});

test('--workers does not create more clusters than the machine can run', LIMIT, () => {
  const refused = holdfast('run', 'nightly', '--workers', '99');
  const single = holdfast('run', 'nightly', '--workers', '2', '--keep');
  expect(refused).toMatchObject({
    code: 4,
    err: expect.stringContaining('--workers 99: this machine can run ') as string,
  });
  expect(single).toMatchObject({
    code: 3,
    err: expect.stringContaining('cannot be combined with --keep') as string,
  });
});

test('bad input is one error with exit code 3, and nothing is written', LIMIT, ({ folder }) => {
  const [first = '', second = ''] = recordShards(join(folder, 'shards'), SCENARIOS, 2);
  const [, other = ''] = recordShards(join(folder, 'others'), SCENARIOS.slice(1), 2);
  const whole = record(join(folder, 'whole'), SCENARIOS);
  mkdirSync(join(folder, 'empty'));
  const refused: readonly (readonly [folders: readonly string[], message: string])[] = [
    [
      [join(folder, 'nowhere')],
      `${join(folder, 'nowhere')} is not a folder: expected the run folder of a shard`,
    ],
    [[join(folder, 'empty')], `no runs found in ${join(folder, 'empty')}: expected a journal.jsonl`],
    [[first, whole], `${whole} is not a shard: expected a run with --shard, found: holdfast run nightly`],
    [[first, other], `${other} is a shard of another run than ${first}: expected holdfast run nightly`],
    [
      [
        first,
        second,
        record(join(folder, 'again'), SCENARIOS, { shard: { current: 2, total: 2, wholePlan: SCENARIOS } }),
      ],
      'expected one run of shard 2/2, found ',
    ],
  ];
  for (const [folders, message] of refused) {
    const { code, out, err } = holdfast('merge-reports', ...folders, '--reports', join(folder, 'merged'));
    expect({ code, out }).toEqual({ code: 3, out: '' });
    expect(err).toContain(message);
    expect(err).toMatch(/\n→ .+\n$/);
  }
  expect(readdirSync(folder)).not.toContain('merged');
});
