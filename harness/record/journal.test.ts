import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test as base } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { runOf } from '../../test/fixtures/runs/record-of.ts';
import { requireDescribedTopology } from '../domain/topology/topology.ts';
import { UsageError } from '../util/errors.ts';
import type { JournalEvent, NoteEvent, RunRecord } from './events.ts';
import { followJournal, JournalReader, openJournal, readEvents, readRun, fileSizeBytes } from './journal.ts';

const test = base.extend<{ path: string }>({
  path: async ({}, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-journal-'));
    await use(join(folder, 'journal.jsonl'));
    rmSync(folder, { recursive: true });
  },
});

const started = goodRun()[0] as JournalEvent;

describe('a journal', () => {
  test('has each event as one line on disk when append returns', ({ path }) => {
    const journal = openJournal(path);
    journal.append(started);
    expect(readFileSync(path, 'utf8')).toBe(`${JSON.stringify(started)}\n`);
    journal.append(note(1, 'line\nbreak and 中文'));
    expect(readRun(path).events).toEqual([started, note(1, 'line\nbreak and 中文')]);
    journal.close();
  });

  test('returns all events of a run when it is read', ({ path }) => {
    const events = goodRun();
    const journal = openJournal(path);
    events.forEach((event) => journal.append(event));
    journal.close();
    expect(readRun(path)).toMatchObject({ events, unreadableLines: 0, scenarios: [{ finished: {} }] });
  });

  test('does not contain the VRRP password', ({ path }) => {
    const journal = openJournal(path);
    journal.append(JSON.parse(JSON.stringify(started).replace('(not told)', 'sesame12')) as JournalEvent);
    journal.close();
    expect(readFileSync(path, 'utf8')).not.toContain('sesame12');
    expect(requireDescribedTopology(readRun(path).run.topology).keepalived.authPass).toBe('(not told)');
  });

  test('rejects events after it is closed, and can be closed twice', ({ path }) => {
    const journal = openJournal(path);
    journal.close();
    journal.close();
    expect(() => journal.append(started)).toThrow(/is closed: run.started cannot be written/);
  });

  test('loses only the unfinished line of a killed writer', ({ path }) => {
    const journal = openJournal(path);
    journal.append(started);
    journal.close();
    appendFileSync(path, '{"type":"note","atMs":5,"te');
    const next = openJournal(path);
    next.append(note(6, 'after'));
    next.close();
    expect(readRun(path)).toMatchObject({ events: [started, note(6, 'after')], unreadableLines: 1 });
  });

  test('keeps all events of two concurrent writers', async ({ path }) => {
    writeFileSync(path, `${JSON.stringify(started)}\n`);
    const program = `
      const { openJournal } = await import(${JSON.stringify(join(import.meta.dirname, 'journal.ts'))});
      const [path, writer] = process.argv.slice(-2);
      const journal = openJournal(path);
      const text = writer.repeat(3000);
      for (let atMs = 1; atMs <= 300; atMs += 1) journal.append({ type: 'note', atMs, text });
    `;
    const writers = ['a', 'b'].map((name) =>
      spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', program, path, name], {
        stdio: 'inherit',
      }),
    );
    const codes = await Promise.all(writers.map((writer) => once(writer, 'exit')));
    expect(codes.map(([code]) => code as number)).toEqual([0, 0]);
    const { events, unreadableLines } = readRun(path);
    expect(unreadableLines).toBe(0);
    for (const name of ['a', 'b']) {
      const own = events.filter((event) => event.type === 'note' && event.text.startsWith(name));
      expect(own.map(({ atMs }) => atMs)).toEqual(Array.from({ length: 300 }, (_, index) => index + 1));
    }
  });
});

describe('reading a journal', () => {
  test.for<[string, string, RegExp]>([
    [
      'an empty file',
      '',
      /journal\.jsonl:1: not a holdfast journal: expected a run.started event, found nothing/,
    ],
    ['other text', 'hello\nworld\n', /journal\.jsonl:1: .*found nothing that can be read/],
    [
      'a journal without its first line',
      JSON.stringify(note(1, 'n')),
      /journal\.jsonl:1: .*found a note event/,
    ],
    ['other JSON', '{"type":"run.started"}', /journal\.jsonl:1: .*found nothing that can be read/],
    [
      'a newer journal',
      JSON.stringify({ ...started, journalVersion: 2, holdfast: '9.0.0' }),
      /journal\.jsonl:1: expected journal version 1 or older, found 2$/,
    ],
    [
      'a journal without a version',
      JSON.stringify({ ...started, journalVersion: undefined }),
      /journal\.jsonl:1: expected journal version 1 or older/,
    ],
  ])('rejects %s with the line and the expected content', ([, text, message], { path }) => {
    writeFileSync(path, text);
    expect(() => readRun(path)).toThrow(UsageError);
    expect(() => readRun(path)).toThrow(message);
  });

  test('reports the path of a missing file', ({ path }) => {
    expect(() => readRun(path)).toThrow(UsageError);
    expect(() => readRun(path)).toThrow(path);
  });

  test('skips and counts invalid lines', ({ path }) => {
    const lines = [
      JSON.stringify(started),
      '7',
      'null',
      '{"type":"note"}',
      '{"type":"note","atMs":"1"}',
      '{"ty',
    ];
    writeFileSync(path, lines.join('\n'));
    expect(readRun(path)).toMatchObject({ events: [started], unreadableLines: 5 });
  });

  test('loses at most the last line of a truncated file', ({ path }) => {
    const text = Buffer.from(`${JSON.stringify(started)}\n${JSON.stringify(note(1, 'für'))}\n`);
    for (let end = text.indexOf('\n'); end <= text.length; end += 1) {
      writeFileSync(path, text.subarray(0, end));
      const { events, unreadableLines } = readRun(path);
      expect(events.length + unreadableLines).toBeLessThanOrEqual(2);
      expect(events[0]).toEqual(started);
    }
  });
});

describe('the events of a scenario', () => {
  test('are those between its start and its end', () => {
    const run = parse([
      started,
      note(1, 'before'),
      scenarioStarted(2),
      note(3, 'in'),
      scenarioFinished(4),
      note(5, 'after'),
    ]);
    expect(run.scenarios).toMatchObject([
      { started: scenarioStarted(2), events: [note(3, 'in')], finished: scenarioFinished(4) },
    ]);
  });

  test('end at the next scenario if it did not finish', () => {
    const run = parse([started, scenarioStarted(1), note(2, 'one'), scenarioStarted(3), note(4, 'two')]);
    expect(run.scenarios).toMatchObject([
      { events: [note(2, 'one')], finished: undefined },
      { events: [note(4, 'two')], finished: undefined },
    ]);
  });

  test('exclude cleanup after a kill; its healed faults are listed separately', () => {
    const healed: JournalEvent = { type: 'fault.healed', atMs: 3, id: 'a', by: 'harness' };
    const step: JournalEvent = { type: 'step.started', atMs: 4, phase: 'cleaning up', step: 'healing' };
    const run = parse([started, scenarioStarted(1), note(2, 'in'), healed, step, note(5, 'after')]);
    expect(run.scenarios).toMatchObject([
      { events: [note(2, 'in')], finished: undefined, healedAfterwards: [healed] },
    ]);
  });

  test('come with the logs that the run collects after its end', () => {
    const logs = (atMs: number): JournalEvent => {
      const line = { atMs: 2, host: 'cp-a', program: 'etcd' as const, text: 'lost leader' };
      return { type: 'logs.collected', atMs, lines: [line], missing: [] };
    };
    const run = parse([
      started,
      scenarioStarted(1),
      note(2, 'finished'),
      scenarioFinished(3),
      logs(4),
      scenarioStarted(5),
      note(6, 'killed'),
      logs(7),
      scenarioStarted(8),
      scenarioFinished(9),
    ]);
    expect(run.scenarios).toMatchObject([
      { events: [note(2, 'finished')], finished: scenarioFinished(3), logs: logs(4) },
      { events: [note(6, 'killed')], finished: undefined, logs: logs(7) },
      { events: [], finished: scenarioFinished(9) },
    ]);
    expect(run.scenarios[2]?.logs).toBeUndefined();
  });
});

describe('reading a growing journal', () => {
  test('returns only new events, and a partial line only when it is complete', ({ path }) => {
    const [first = '', second = '', third = ''] = goodRun()
      .slice(0, 3)
      .map((event) => `${JSON.stringify(event)}\n`);
    const reader = new JournalReader(path);
    writeFileSync(path, `${first}${second}${third.slice(0, 20)}`);
    expect([...reader.read()]).toEqual(goodRun().slice(0, 2));
    expect([...reader.read()]).toEqual([]);
    appendFileSync(path, third.slice(20));
    expect([...reader.read()]).toEqual(goodRun().slice(2, 3));
    expect(reader.unreadableLines).toBe(0);
  });

  test('can start at an earlier size of the file', ({ path }) => {
    const journal = openJournal(path);
    journal.append(started);
    const before = fileSizeBytes(path);
    journal.append(note(1, 'last'));
    journal.close();
    expect(readEvents(path, before)).toEqual([note(1, 'last')]);
  });
});

describe('following a journal', () => {
  test('yields existing events, then new ones, until it is aborted', async ({ path }) => {
    const whole = Buffer.from(`${JSON.stringify(note(1, 'ü'))}\n`);
    const half = whole.indexOf('ü') + 1; // inside the character
    const stop = new AbortController();
    const seen: JournalEvent[] = [];
    const following = (async () => {
      for await (const event of followJournal(path, { signal: stop.signal, intervalMs: 5 })) {
        seen.push(event);
        if (seen.length === 1) appendFileSync(path, whole.subarray(0, half));
        if (seen.length === 1) setTimeout(() => appendFileSync(path, whole.subarray(half)), 30);
        if (seen.length === 2) stop.abort();
      }
    })();
    setTimeout(() => writeFileSync(path, `${JSON.stringify(started)}\n`), 20);
    await following;
    expect(seen).toEqual([started, note(1, 'ü')]);
  });

  test('yields all events written before the abort', async ({ path }) => {
    writeFileSync(path, `${JSON.stringify(started)}\n`);
    const seen: JournalEvent[] = [];
    for await (const event of followJournal(path, { signal: AbortSignal.abort() })) seen.push(event);
    expect(seen).toEqual([started]);
  });

  test('can start at a byte offset', async ({ path }) => {
    const first = `${JSON.stringify(started)}\n`;
    writeFileSync(path, `${first}${JSON.stringify(note(1, 'new'))}\n`);
    const seen: JournalEvent[] = [];
    const options = { signal: AbortSignal.abort(), fromByte: first.length };
    for await (const event of followJournal(path, options)) seen.push(event);
    expect(seen).toEqual([note(1, 'new')]);
  });
});

function note(atMs: number, text: string): NoteEvent {
  return { type: 'note', atMs, text };
}

function scenarioStarted(atMs: number): JournalEvent {
  return { type: 'scenario.started', atMs, scenario: 's', iteration: 1, hypothesis: 'h', checks: [] };
}

function scenarioFinished(atMs: number): JournalEvent {
  return { type: 'scenario.finished', atMs, scenario: 's', iteration: 1 };
}

function parse(events: readonly JournalEvent[]): RunRecord {
  return runOf(events);
}
