// shellcheck on the scripts of the repository, and on those that holdfast generates for hosts.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { ensureProgram } from '../../support/debian-packages.ts';
import { generatedScripts } from '../../support/hosts/generated-scripts.ts';
import { ROOT } from '../../support/manual.ts';

const LIMIT = { timeout: 120_000 };

beforeAll(() => ensureProgram('shellcheck'), 600_000);

/** One line for each warning or error. */
function findings(cwd: string, files: readonly string[]): readonly string[] {
  const options = ['--severity=warning', '--format=gcc'];
  const { stdout, stderr, error } = spawnSync('shellcheck', [...options, ...files], {
    cwd,
    encoding: 'utf8',
  });
  if (error) throw error;
  return `${stdout}${stderr}`.split('\n').filter((line) => line !== '');
}

/** With the line that each is about. */
function findingsIn(scripts: readonly string[]): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-shell-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // Generated scripts split lists of numbers and options into words on purpose (SC2046), and a list may have one element (SC2043).
  const settings = `${readFileSync(join(ROOT, '.shellcheckrc'), 'utf8')}disable=SC2046,SC2043\n`;
  writeFileSync(join(folder, '.shellcheckrc'), settings);
  scripts.forEach((script, index) => writeFileSync(join(folder, String(index)), script));
  const found = findings(folder, [...scripts.keys()].map(String)).map((finding) => {
    const [index, line, , ...message] = finding.split(':');
    return `${message.join(':').trim()} in: ${scripts[Number(index)]?.split('\n')[Number(line) - 1] ?? finding}`;
  });
  return [...new Set(found)];
}

test('the scripts of the repository have no findings', LIMIT, () => {
  const git = (...words: readonly string[]): string[] =>
    execFileSync('git', words, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n');
  const withShebang = git('grep', '-nIE', '^#!.*[/ ](ba)?sh( |$)').flatMap(
    (line) => /^([^:]+):1:/.exec(line)?.[1] ?? [],
  );
  const files = [...new Set([...withShebang, ...git('ls-files', '*.sh')])];
  expect(files).toEqual(expect.arrayContaining(['.ci/run', 'harness/lab/providers/inventory/look.sh']));
  expect(findings(ROOT, files)).toEqual([]);
});

test('the scripts that holdfast generates have no findings', LIMIT, async () => {
  expect(findingsIn(await generatedScripts())).toEqual([]);
});

test('shellcheck finds a misspelt variable, and what only bash understands', () => {
  expect(findingsIn(['#!/bin/sh\nfolder=/run\nls "$fodler"\n[[ -e /run ]]\n'])).toEqual([
    expect.stringContaining('SC2154'),
    expect.stringContaining('SC3010'),
  ]);
});
