import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { parseRun } from '../../../test/fixtures/runs/record-of.ts';
import type { RunResultFile } from '../../judge/result/result.ts';
import { judgeRun } from '../../judge/assembly/judge.ts';
import type { JournalEvent } from '../../record/events.ts';
import { differencesBetween } from '../views/judge-differences.ts';
import { defineCommand } from './judge.ts';

const ID = '20260131-062720-9f3a';
const SCENARIO = 'power-off-vip-holder #1';

function judged(events: readonly JournalEvent[]): RunResultFile {
  return judgeRun(parseRun(journalOf(events)));
}

function journalOf(events: readonly JournalEvent[]): string {
  return `${events.map((event) => JSON.stringify(event)).join('\n')}\n`;
}

const good = judged(goodRun());

/** The good run with a changed scenario. */
function withScenario(change: Partial<RunResultFile['scenarios'][number]>): RunResultFile {
  return { ...good, scenarios: good.scenarios.map((scenario) => ({ ...scenario, ...change })) };
}

describe('changes between two results', () => {
  const [scenario] = good.scenarios;
  const checks = scenario?.checks ?? [];
  const [first] = checks;

  it('the same journal and checks give no changes', () => {
    expect(differencesBetween(good, judged(goodRun()))).toEqual([]);
  });

  it('changed verdicts of the run and of checks are listed', () => {
    const failed = checks.map((check) => (check === first ? { ...check, verdict: 'fail' as const } : check));
    const before = { ...withScenario({ verdict: 'fail', checks: failed }), verdict: 'fail' as const };
    const changes = differencesBetween(before, good);
    expect(changes.map(({ scenario: of, what }) => [of, what])).toEqual([
      [undefined, 'verdict'],
      [SCENARIO, 'verdict'],
      [SCENARIO, `check ${first?.name}`],
    ]);
    expect(changes[2]?.before).toMatch(/^fail/);
    expect(changes[2]?.after).toMatch(/^pass/);
  });

  it('different wording is not a change', () => {
    const reworded = checks.map((check) => ({
      ...check,
      measured: check.measured && { ...check.measured, unit: 'reworded' },
      limit: 'reworded',
      explanation: 'Reworded.',
    }));
    expect(differencesBetween(withScenario({ checks: reworded }), good)).toEqual([]);
  });

  it('new checks have no before, and removed checks have no after', () => {
    const fewer = withScenario({ checks: checks.slice(1) });
    expect(differencesBetween(fewer, good)).toMatchObject([{ what: `check ${first?.name}` }]);
    expect(differencesBetween(fewer, good)[0]).not.toHaveProperty('before');
    expect(differencesBetween(good, fewer)[0]).not.toHaveProperty('after');
  });

  it('former names of checks are not changes', () => {
    const renamed = checks.map((check) =>
      check.name === 'vip-moved-within-budget' ? { ...check, name: 'every-failover-within-budget' } : check,
    );
    const measured = { lowerMs: 3_400, upperMs: 3_600, unit: 'ms' };
    const merged = {
      name: 'api-outage-within-budget',
      verdict: 'pass',
      measured,
      limit: '',
      explanation: '',
    } as const;
    expect(differencesBetween(withScenario({ checks: [...renamed, merged] }), good)).toEqual([]);
  });

  it('bounds that differ by at least one millisecond are listed', () => {
    const longerBy = (byMs: number): RunResultFile =>
      withScenario({
        outages: scenario?.outages.map((outage) => ({ ...outage, lowerMs: outage.lowerMs + byMs })) ?? [],
      });
    expect(differencesBetween(longerBy(1), good).map(({ what }) => what)).toContain('outages of api-vip-new');
    expect(differencesBetween(longerBy(0.01), good)).toEqual([]);
  });

  it('changes of VIP holder and availability are listed', () => {
    const before = withScenario({
      vip: { moves: [], noHolderMs: 0, dualHolderMs: 5 },
      probes: scenario?.probes.map((probe) => ({ ...probe, available: { lower: 0.5, upper: 0.6 } })) ?? [],
    });
    const changed = differencesBetween(before, good).map(({ what }) => what);
    expect(changed).toEqual(
      expect.arrayContaining([
        'VIP moves',
        'VIP without holder',
        'VIP with two holders',
        'availability of api-vip-new',
      ]),
    );
  });

  it('a scenario that is in only one of the results is listed', () => {
    const none = { ...good, scenarios: [] };
    expect(differencesBetween(none, good)).toContainEqual({
      scenario: SCENARIO,
      what: 'verdict',
      after: 'pass',
    });
    expect(differencesBetween(good, none)).toContainEqual({
      scenario: SCENARIO,
      what: 'verdict',
      before: 'pass',
    });
  });
});

describe('holdfast judge', () => {
  afterEach(() => {
    process.exitCode = undefined;
  });

  it('reports no changes and writes no files', async () => {
    const reports = runFolder({ 'result.json': JSON.stringify(good) });
    const { text, exitCode } = await judge(reports);
    expect(text).toBe(`verdict: ${good.verdict}\nno changes\n`);
    expect(exitCode).toBe(0);
    expect(readdirSync(join(reports, ID)).toSorted()).toEqual(['journal.jsonl', 'result.json']);
  });

  it('lists the changes and exits with the new verdict', async () => {
    const events = goodRun().filter((event) => event.type !== 'fault.evidence');
    const reports = runFolder({
      'journal.jsonl': journalOf(events),
      'result.json': JSON.stringify(good),
    });
    const { text, exitCode } = await judge(reports);
    expect(text).toMatch(/^verdict: invalid\n\d+ changes:\nrun\n {2}verdict: pass → invalid\n/);
    expect(text).toContain(`${SCENARIO}\n  verdict: pass → invalid\n`);
    expect(exitCode).toBe(2);
  });

  it.each([
    ['is missing', {}, 'does not exist'],
    ['is cut off', { 'result.json': '{"schemaVersion":1,' }, 'cannot be read'],
    ['is something else', { 'result.json': '{"schemaVersion":7}' }, 'is not a valid result: schemaVersion'],
  ])('judges the run even if result.json %s', async (_, files: Record<string, string>, why) => {
    const { text, exitCode } = await judge(runFolder(files));
    expect(text).toMatch(new RegExp(`no previous result to compare with: .*result.json ${why}`));
    expect(text).toContain(`${SCENARIO}: pass\n  scenario-completed: pass\n`);
    expect(exitCode).toBe(0);
  });

  it('prints the new verdict and the changes as JSON, or why there is no comparison', async () => {
    const reports = runFolder({ 'result.json': JSON.stringify(withScenario({ verdict: 'fail' })) });
    expect(JSON.parse((await judge(reports, '--json')).text)).toMatchObject({
      run: ID,
      verdict: 'pass',
      before: { verdict: 'pass' },
      changes: [{ scenario: SCENARIO, what: 'verdict', before: 'fail', after: 'pass' }],
      written: [],
    });
    const alone = JSON.parse((await judge(runFolder({}), '--json')).text) as object;
    expect(alone).toMatchObject({
      changes: [],
      uncompared: expect.stringContaining('does not exist') as string,
    });
    expect(alone).not.toHaveProperty('before');
  });

  it('does not exit with 0 if the cleanup failed', async () => {
    const failed = { type: 'cleanup.failed', atMs: 60_000, what: 'namespace', reason: 'timeout' } as const;
    const journal = journalOf(
      goodRun().flatMap((event): JournalEvent[] =>
        event.type === 'run.finished' ? [failed, event] : [event],
      ),
    );
    const reports = runFolder({ 'journal.jsonl': journal });
    const { text, exitCode } = await judge(reports, '--write');
    expect(text).toMatch(
      /^verdict: pass\ncleanup failed: removing the namespace holdfast: timeout\n→ kubectl /,
    );
    expect(exitCode).toBe(2);
    const read = (file: string): string => readFileSync(join(reports, ID, file), 'utf8');
    expect(JSON.parse(read('result.json'))).toMatchObject({
      verdict: 'pass',
      cleanliness: 'dirty',
      cleanupFailures: [{ what: 'namespace', reason: 'timeout' }],
    });
    for (const file of ['report.md', 'report.html']) {
      expect(read(file)).toContain('cleanup failed: removing the namespace holdfast: timeout');
    }
  });

  it.each([
    ['as a field', { namespace: 'holdfast-load-0a1b2c3d', reason: 'timeout' }],
    ['only in the reason', { reason: 'the namespace holdfast-load-0a1b2c3d of --load is left: timeout' }],
  ])('advises deleting the namespace that is left, if the journal has it %s', async (_, left) => {
    const failed = { type: 'cleanup.failed', atMs: 60_000, what: 'namespace', ...left } as const;
    const { text } = await judge(
      runFolder({ 'journal.jsonl': journalOf(goodRun().toSpliced(-1, 0, failed)) }),
    );
    expect(text).toMatch(/^→ kubectl delete namespace holdfast-load-0a1b2c3d$/m);
  });

  it('replaces the reports with --write', async () => {
    const reports = runFolder({ 'result.json': '{}' });
    const { text } = await judge(reports, '--write');
    const path = join(reports, ID, 'result.json');
    expect(text).toContain(path);
    expect(JSON.parse(readFileSync(path, 'utf8'))).toMatchObject({ verdict: 'pass' });
    expect(readdirSync(join(reports, ID))).toContain('report.md');
  });

  it('reports unreadable lines of the journal', async () => {
    const reports = runFolder({ 'journal.jsonl': `${journalOf(goodRun())}{"type":"sam` });
    expect((await judge(reports)).text).toContain('1 line of the journal could not be read');
  });

  it('reports a usage error if there is no run', async () => {
    await expect(judge(runFolder({ 'journal.jsonl': 'nothing\n' }))).rejects.toMatchObject({ exitCode: 3 });
    await expect(judge('/nowhere')).rejects.toMatchObject({ exitCode: 3 });
  });
});

/** A reports directory that contains the good run. */
function runFolder(files: Readonly<Record<string, string>>): string {
  const reports = realpathSync(mkdtempSync(join(tmpdir(), 'judge-')));
  onTestFinished(() => rmSync(reports, { recursive: true }));
  mkdirSync(join(reports, ID));
  for (const [name, text] of Object.entries({ 'journal.jsonl': journalOf(goodRun()), ...files })) {
    writeFileSync(join(reports, ID, name), text);
  }
  return reports;
}

async function judge(reports: string, ...flags: string[]): Promise<{ text: string; exitCode: unknown }> {
  const program = new Command().exitOverride();
  defineCommand(program.command('judge'));
  let text = '';
  const write = vi.spyOn(process.stdout, 'write').mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  try {
    await program.parseAsync(['node', 'holdfast', 'judge', ID, '--reports', reports, ...flags]);
  } finally {
    write.mockRestore();
  }
  return { text, exitCode: process.exitCode };
}
