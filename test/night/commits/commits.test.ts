// Applies each commit to a copy of examples/ansible, and runs the short job with the commit's scenario. `unchanged` runs the whole job.
// reports/tests/commits/<name> keeps the copy, its reports and screen.txt.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { COMMITS, REMOVED_ROLES, UNCHANGED } from './catalogue.ts';
import { problemsOfJob } from './outcome.ts';
import { checkOut, removeRole } from './repository.ts';

async function runJob(folder: string, scenario?: string): Promise<Ended> {
  const words = ['run', '--fresh', ...(scenario === undefined ? [] : [scenario])];
  process.chdir(folder);
  const ended = await startHoldfast(stateDirectory(), ...words, '--retries', '0', '--reports', 'reports')
    .ended;
  writeFileSync(join(folder, 'screen.txt'), ended.stdout);
  writeFileSync(join(folder, 'progress.log'), ended.stderr);
  return ended;
}

for (const commit of [undefined, ...COMMITS]) {
  const name = commit?.name ?? UNCHANGED;
  test(`${name} has the result that the catalogue expects`, async () => {
    const folder = keptFolder(`commits/${name}`);
    checkOut(folder, commit?.name);
    const { exitCode, stdout, stderr } = await runJob(folder, commit?.scenario);
    const file = join(folder, 'reports/latest/result.json');
    expect(existsSync(file), `exit code ${exitCode} without a result:\n${stderr}`).toBe(true);
    const result = runResultSchema.parse(JSON.parse(readFileSync(file, 'utf8')));
    expect(problemsOfJob({ exitCode, screen: stdout, result }, commit?.harm), stdout).toEqual([]);
  });
}

for (const [name, { role, named }] of Object.entries(REMOVED_ROLES)) {
  test(`${name} is refused`, async () => {
    const folder = keptFolder(`commits/${name}`);
    checkOut(folder, undefined);
    removeRole(folder, role);
    const { exitCode, stdout, stderr } = await runJob(folder);
    expect([exitCode, stdout], stderr).toEqual([3, expect.stringMatching(named)]);
  });
}
