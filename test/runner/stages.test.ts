import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { InterruptedError } from '../../harness/util/errors.ts';
import type { Part } from './part.ts';
import { chosen, runStages, type StageOptions } from './stages.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-stages-'));
afterAll(() => rmSync(folder, { recursive: true }));

const shell = (name: string, script: string): Part => ({ name, argv: ['sh', '-c', script] });
const GOOD = shell('good', 'echo "  Tests  3 passed (3)"; echo Duration');
const BAD = shell('bad', 'echo 1 wrong; echo why >&2; exit 4');
const IMPOSSIBLE = { ...GOOD, name: 'impossible', whyNot: () => 'no k0s' };

async function outcomeOf(
  parts: readonly Part[],
  more: Partial<StageOptions> = {},
): Promise<readonly unknown[]> {
  const lines: string[] = [];
  const exitCode = await runStages(
    parts.map((part) => [part]),
    {
      ...{ folder, signal: new AbortController().signal, stopsAtFailure: false },
      ...{ print: (text) => void lines.push(text), cleanUp: () => Promise.resolve([]), ...more },
    },
  );
  const rows = (lines.at(-1) ?? '').split('\n').filter((line) => line.startsWith('|'));
  const cells = rows.slice(2).map((row) => row.split('|').map((cell) => cell.trim()));
  return [exitCode, ...cells.map(([, name, state, , detail]) => `${name} ${state}: ${detail}`)];
}

test('a failed part fails the run whatever its exit code, and its output is kept', async () => {
  expect(await outcomeOf([BAD, GOOD])).toEqual([1, 'bad failed: 1 wrong', 'good passed: 3 passed (3)']);
  expect(readFileSync(join(folder, 'bad.log'), 'utf8')).toContain('why');
  expect(await outcomeOf([BAD, GOOD], { stopsAtFailure: true })).toEqual([
    1,
    'bad failed: 1 wrong',
    'good not started: ',
  ]);
});

test('a part whose filter matches no test fails', async () => {
  const renamed = shell('renamed', 'echo "  Tests  7 skipped (7)"');
  expect(await outcomeOf([renamed])).toEqual([1, 'renamed failed: 7 skipped (7)']);
});

test('a part that cannot run says why, and the run passes without it only if that was allowed', async () => {
  expect(await outcomeOf([IMPOSSIBLE])).toEqual([4, 'impossible cannot run: no k0s']);
  expect((await outcomeOf([IMPOSSIBLE, GOOD]))[0]).toBe(4);
  expect((await outcomeOf([IMPOSSIBLE, GOOD], { maySkip: [IMPOSSIBLE] }))[0]).toBe(0);
  expect((await outcomeOf([IMPOSSIBLE], { maySkip: [IMPOSSIBLE] }))[0]).toBe(4);
});

test('in a workflow, even an allowed skip is a warning, and is named in the summary', async () => {
  const [summaryFile, lines] = [join(folder, 'summary.md'), [] as string[]];
  const print = (line: string): void => void lines.push(line);
  await outcomeOf([IMPOSSIBLE, GOOD], { maySkip: [IMPOSSIBLE], summaryFile, print });
  expect(lines).toContain('::warning::impossible was skipped: no k0s');
  expect(readFileSync(summaryFile, 'utf8')).toContain('1 passed, 0 failed, 1 skipped (impossible)');
});

test('a part that leaves a lab behind fails', async () => {
  const cleanUp = (): Promise<string[]> => Promise.resolve(['lab']);
  expect(await outcomeOf([GOOD], { cleanUp })).toEqual([1, 'good failed: left behind: lab']);
});

test('a signal ends the running part, which is cleaned up, and starts no other', async () => {
  const stopping = new AbortController();
  const seen: string[] = [];
  const print = (line: string): void => {
    if (line.startsWith('[')) seen.push(line);
    stopping.abort(new InterruptedError('SIGINT'));
  };
  const cleanUp = (): Promise<string[]> => {
    seen.push('cleanup');
    return Promise.resolve([]);
  };
  const parts = [shell('long', 'echo started; exec sleep 600'), GOOD];
  await expect(outcomeOf(parts, { signal: stopping.signal, print, cleanUp })).rejects.toMatchObject({
    exitCode: 130,
  });
  expect(seen).toEqual(['[long] started', 'cleanup']);
});

test('parts are chosen by their name, or by its beginning', () => {
  const parts = ['undo/sigint', 'undo/sigterm', 'power'].map((name) => shell(name, 'true'));
  const namesOf = (...names: readonly string[]): string[] => chosen(parts, names).map(({ name }) => name);
  expect(namesOf()).toHaveLength(3);
  expect(namesOf('undo')).toEqual(['undo/sigint', 'undo/sigterm']);
  expect(namesOf('power', 'undo/sigint')).toEqual(['undo/sigint', 'power']);
  expect(() => namesOf('powr')).toThrow('unknown part "powr"');
});
