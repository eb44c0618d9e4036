import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import type { RunResultFile } from '../../judge/result/result.ts';
import { verdictChangesSinceShard } from '../../report/former-result.ts';
import { explainError } from '../../util/errors.ts';
import { defineCommand as defineJudge } from './judge.ts';
import { defineCommand, findRunFolder } from './report.ts';

function reportsWith(...ids: readonly string[]): string {
  const reports = realpathSync(mkdtempSync(join(tmpdir(), 'reports-')));
  onTestFinished(() => rmSync(reports, { recursive: true }));
  for (const id of ids) {
    mkdirSync(join(reports, id));
    writeFileSync(join(reports, id, 'journal.jsonl'), '');
  }
  return reports;
}

describe('a recorded run', () => {
  it('is found by its id, by its folder and as latest', () => {
    const reports = reportsWith('20261123-064501-9f3a', '20261123-070000-1111');
    const older = join(reports, '20261123-064501-9f3a');
    symlinkSync('20261123-064501-9f3a', join(reports, 'latest'));
    expect(findRunFolder('20261123-064501-9f3a', reports)).toBe(older);
    expect(findRunFolder(older, 'reports')).toBe(older);
    expect(findRunFolder('latest', reports)).toBe(older);
  });

  it('that does not exist is an error that lists the newest runs', () => {
    const reports = reportsWith('20261123-064501-9f3a', '20261123-070000-1111');
    try {
      findRunFolder('20261123', reports);
      expect.unreachable('a folder was found');
    } catch (error) {
      expect(explainError(error)).toContain(
        `→ newest runs in ${reports}: 20261123-064501-9f3a, 20261123-070000-1111`,
      );
    }
    expect(() => findRunFolder('latest', reportsWith())).toThrow(/no recorded run/);
  });
});

describe.each([
  ['report', defineCommand, []],
  ['judge --write', defineJudge, ['--write']],
])('%s', (_, define, flags) => {
  it('announces a changed verdict, and keeps each former result', async () => {
    const folder = join(reportsWith('run'), 'run');
    const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
    const former = (): string[] => readdirSync(folder).filter((name) => name.includes('former'));
    const errors = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    onTestFinished(() => {
      vi.restoreAllMocks();
      process.exitCode = undefined;
    });
    const perform = async (): Promise<string> => {
      errors.mockClear();
      const command = new Command();
      define(command);
      await command.parseAsync([folder, ...flags], { from: 'user' });
      return errors.mock.calls.map(([text]) => String(text)).join('');
    };
    const lines = goodRun().map((event) => `${JSON.stringify(event)}\n`);
    writeFileSync(join(folder, 'journal.jsonl'), lines.join(''));
    expect([await perform(), await perform(), former()]).toEqual(['', '', []]);

    const today = JSON.parse(read('result.json')) as RunResultFile;
    const stored = JSON.stringify({
      verdict: 'fail',
      scenarios: [{ name: 'power-off-vip-holder', iteration: 1, verdict: 'fail' }],
    });
    writeFileSync(join(folder, 'result.json'), stored);
    const ofScenario = 'the verdict of power-off-vip-holder #1 has changed: fail → pass';
    expect(verdictChangesSinceShard(folder, today)[0]).toBe(ofScenario);
    expect((await perform()).split('\n')).toEqual([
      'the verdict of the run has changed: fail → pass',
      ofScenario,
      `the former result is kept as ${join(folder, 'result.former-1.json')}`,
      '',
    ]);

    writeFileSync(join(folder, 'result.json'), '{ "verd');
    expect(await perform()).toContain('cannot be read');
    expect(former().map(read)).toEqual([stored, '{ "verd']);
    expect(JSON.parse(read('result.json'))).toEqual(today);
  });
});
