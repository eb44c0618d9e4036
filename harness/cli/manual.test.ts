// What the manual tells users to open and to type.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { CommanderError } from 'commander';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { SUITES } from '../../scenarios/suites.ts';
import { makeProgram } from './program.ts';
import { FAULTS } from '../faults/index.ts';
import { builtInScenarioNames } from '../scenario/files.ts';
import {
  anchorsOn,
  commandsOn,
  type DocumentedCommand,
  filesOn,
  manualPages,
  ROOT,
  textOfPage,
} from '../../test/support/manual.ts';

const RECORDED = join(ROOT, 'test/fixtures/runs/recorded/power-off-vip-holder.jsonl.gz');
const LIMIT = { timeout: 300_000 };
/** They show what holdfast knows, or what it recorded. */
const WITHOUT_CLUSTER = ['list', 'predict', 'lint', 'report', 'judge', 'compare'];
const PREVIEWS = ['run', 'up', 'inject'];

const SCENARIOS = new Set([...builtInScenarioNames(), ...Object.keys(SUITES)]);

const folder = mkdtempSync(join(tmpdir(), 'manual-'));
const cwd = process.cwd();
beforeAll(() => {
  const latest = join(folder, 'reports/latest');
  mkdirSync(latest, { recursive: true });
  writeFileSync(join(latest, 'journal.jsonl'), gunzipSync(readFileSync(RECORDED)));
});
afterAll(() => {
  process.chdir(cwd);
  rmSync(folder, { recursive: true });
});

test.each([...manualPages(), 'CONTRIBUTING.md', 'SECURITY.md', 'CHANGELOG.md', 'examples/ansible/README.md'])(
  'all links of %s lead somewhere',
  (page) => {
    const links = [...textOfPage(page).matchAll(/\]\(([^)\s:]+)\)/g)].map(([, link = '']) => link);
    const broken = links.filter((link) => {
      const [path = '', anchor] = link.split('#');
      const target = path === '' ? page : join(dirname(page), path);
      if (!existsSync(join(ROOT, target))) return true;
      return anchor !== undefined && !anchorsOn(target).includes(anchor);
    });
    expect(broken).toEqual([]);
  },
);

describe('the commands of the manual', () => {
  const commands = manualPages().flatMap(commandsOn);

  test('exist with their flags, scenarios and faults', LIMIT, async () => {
    expect(commands.length).toBeGreaterThan(50);
    const wrong: string[] = [];
    for (const [line, { page, ...command }] of new Map(commands.map((one) => [one.words.join(' '), one]))) {
      const problem = await problemOf(command);
      if (problem !== undefined) wrong.push(`${page}: holdfast ${line}: ${problem}`);
    }
    expect(wrong).toEqual([]);
  });

  test('work as printed, if they need no cluster', LIMIT, async () => {
    const ran: string[] = [];
    for (const page of manualPages()) {
      for (const [name, text] of filesOn(page)) writeFileSync(join(folder, name), text);
      for (const { words, output, isMention } of commandsOn(page)) {
        const line = words.join(' ');
        if (isMention || !needsNothing(words) || (ran.includes(line) && output.length === 0)) continue;
        ran.push(line);
        const printed = await outputOf(words);
        for (const shown of output) expect(printed, `${page}: ${line}`).toContain(`${shown}\n`);
      }
      for (const [name] of filesOn(page)) rmSync(join(folder, name));
    }
    expect(ran).toEqual(
      expect.arrayContaining([
        'lint',
        'predict --topology reference --topology three-etcd',
        'lint --topology prod.yaml',
      ]),
    );
  });
});

/** Why the command cannot be meant; it is not run. */
async function problemOf({
  words,
  isMention,
}: Pick<DocumentedCommand, 'words' | 'isMention'>): Promise<string | undefined> {
  const argv = ['node', 'holdfast', ...words];
  const program = await makeProgram(argv);
  let given: readonly unknown[] = [];
  for (const command of [program, ...program.commands.flatMap((one) => [one, ...one.commands])]) {
    command.configureOutput({ writeOut: () => undefined, writeErr: () => undefined });
    if (command.commands.length === 0) command.action((...all: unknown[]) => void (given = all));
  }
  try {
    await program.parseAsync(argv);
  } catch (thrown) {
    const { code = '', exitCode } = thrown as Partial<CommanderError>;
    return exitCode === 0 || (isMention && /missing/i.test(code)) ? undefined : (thrown as Error).message;
  }
  const names = words[0] === 'run' ? (given[0] as readonly string[]) : [];
  const unknown = names.filter((name) => !/[./]/.test(name) && !SCENARIOS.has(name));
  if (words[0] === 'inject' && !FAULTS.some(({ name }) => name === given[0])) unknown.push(String(given[0]));
  return unknown.length > 0 ? `unknown: ${unknown.join(', ')}` : undefined;
}

/** Neither a cluster nor files that the page does not show. */
function needsNothing(words: readonly string[]): boolean {
  const [name = ''] = words;
  const isPreview = PREVIEWS.includes(name) && words.includes('--dry-run');
  const files = words.filter((word) => /[*/]|\.\w+$/.test(word));
  return (
    (WITHOUT_CLUSTER.includes(name) || isPreview) &&
    !words.some((word) => ['--cluster', '--context', '--bundle', '--draw', '--help'].includes(word)) &&
    (name !== 'compare' || words.every((word) => !word.startsWith('reports'))) &&
    files.every((file) => existsSync(join(folder, file)))
  );
}

async function outputOf(words: readonly string[]): Promise<string> {
  process.chdir(folder);
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => {
    write.mockRestore();
    process.exitCode = undefined;
  });
  const argv = ['node', 'holdfast', ...words];
  await (await makeProgram(argv)).parseAsync(argv);
  const printed = write.mock.calls.map(([text]) => String(text)).join('');
  write.mockRestore();
  return printed;
}
