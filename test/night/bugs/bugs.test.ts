// Each bug fails a run on a new lab for its own reason, and its control passes.
import { expect, test } from 'vitest';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { BUGS } from './bugs.ts';

async function run(name: string, words: readonly string[]) {
  const release = words.includes('--kubernetes') ? [] : ['--kubernetes', 'v1.34.3'];
  const reports = keptFolder(`bug-${name}`);
  const { exitCode, stdout, stderr } = await startHoldfast(
    stateDirectory(),
    'run',
    ...words,
    ...release,
    '--retries',
    '0',
    '--json',
    '--reports',
    reports,
  ).ended;
  expect(stdout, stderr).not.toBe('');
  const { scenarios, cleanliness } = runResultSchema.parse(JSON.parse(stdout));
  const problems = scenarios.flatMap(({ checks }) => checks.filter(({ verdict }) => verdict !== 'pass'));
  const texts = problems.map((check) => `${check.name}: ${check.explanation}`);
  console.log([`holdfast run ${words.join(' ')}: exit code ${exitCode}; ${reports}`, ...texts].join('\n'));
  return { exitCode, texts, cleanliness };
}

for (const { name, minutes, broken, shows, control } of BUGS) {
  const timeout = 2 * minutes * 60_000;

  test(`${name} is found`, { timeout }, async () => {
    const { exitCode, texts } = await run(name, broken);
    expect(texts).toContainEqual(expect.stringMatching(shows));
    expect(exitCode).toBe(1);
  });

  test(`${name} is not found in the control`, { timeout }, async () => {
    expect(await run(`${name}-control`, control)).toEqual({ exitCode: 0, texts: [], cleanliness: 'clean' });
  });
}
