// Each bad runbook fails for its own mistake, each good one passes, and no drill leaves a lab.
import { expect, test } from 'vitest';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { remains } from '../../support/clusters/machine-remains.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { DRILLS } from './catalogue.ts';

for (const { name, scenario, topology, mistake } of DRILLS) {
  test(`${name} ${mistake === undefined ? 'passes' : `fails with ${mistake}`}`, async () => {
    const before = await remains();
    const flags = [
      '--topology',
      topology,
      '--retries',
      '0',
      '--json',
      '--reports',
      keptFolder(`drill-${name}`),
    ];
    const { exitCode, stdout, stderr } = await startHoldfast(stateDirectory(), 'run', scenario, ...flags)
      .ended;
    expect(stdout, stderr).not.toBe('');
    const [{ causes, drill } = {}] = runResultSchema.parse(JSON.parse(stdout)).scenarios;
    expect([exitCode, causes?.[0]?.name], stderr).toEqual([mistake === undefined ? 0 : 1, mistake]);
    expect(await remains()).toEqual(before);
    if (name === 'restore-all')
      expect(drill?.commands.at(-1)?.output).toContain(
        `lost by an independent count: ${drill?.loss?.writes}`,
      );
  });
}
