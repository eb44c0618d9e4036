// Applies each commit to a running lab of examples/ansible. reports/tests/rollouts/<name> keeps the copy, its reports and screen.txt.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { checkOut } from '../commits/repository.ts';
import { ROLLOUTS } from './catalogue.ts';

for (const { name, edits, cause, says } of ROLLOUTS) {
  test(`${name} has the result that the catalogue expects`, async () => {
    const folder = keptFolder(`rollouts/${name}`);
    checkOut(folder);
    process.chdir(folder);
    execFileSync('sh', [
      '-c',
      'git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm Base',
    ]);
    for (const [file, old, text] of edits) {
      const before = readFileSync(file, 'utf8');
      expect(before).toContain(old);
      writeFileSync(file, old === '' ? before + text : before.replace(old, () => text));
    }
    // One commit also shows that the result takes a fault.
    const scenario = name === 'apiservers-in-turn' ? 'power-off-vip-holder' : 'apply-commit';
    const words = ['run', scenario, '--base', 'HEAD', '--retries', '0', '--reports', 'reports'];
    const { exitCode, stdout, stderr } = await startHoldfast(stateDirectory(), ...words).ended;
    writeFileSync('screen.txt', stdout);
    writeFileSync('progress.log', stderr);
    expect([exitCode, stdout.replaceAll(/\s+/g, ' ')], stderr).toEqual([
      cause ? 1 : 0,
      expect.stringMatching(says),
    ]);
    const { scenarios } = runResultSchema.parse(
      JSON.parse(readFileSync('reports/latest/result.json', 'utf8')),
    );
    expect(scenarios[0]?.causes?.[0]?.name).toBe(cause);
  });
}
