// Runs holdfast watch with a kubeconfig.
import { mkdtempSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type RunResultFile,
  runResultSchema,
  type ScenarioResult,
} from '../../../harness/judge/result/result.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { FOLDER, stored } from './cluster.ts';

const REPORTS = keptFolder('watch');

interface Watched extends Pick<RunResultFile, 'pace'>, Pick<ScenarioResult, 'outages'> {
  readonly exitCode: number | null;
  readonly text: string;
  readonly result: ScenarioResult | undefined;
}

/** @param meanwhile without it, the flags have to end the watch */
export async function watch(
  config: string,
  flags: readonly string[],
  meanwhile?: () => Promise<unknown>,
): Promise<Watched> {
  const reports = mkdtempSync(`${REPORTS}/reports-`);
  const { child, said, ended } = startHoldfast(
    `${FOLDER}/state`,
    'watch',
    '--kubeconfig',
    stored(config),
    '--reports',
    reports,
    ...flags,
  );
  if (meanwhile) {
    await said('end with Ctrl-C');
    await sleep(3_000);
    await meanwhile().finally(() => sleep(5_000).then(() => child.kill('SIGHUP')));
  }
  const { exitCode, stdout, stderr } = await ended;
  const output = `${stderr}${stdout}`;
  console.log(output);
  const { scenarios, pace } = runResultSchema.parse(
    JSON.parse(readFileSync(`${reports}/latest/result.json`, 'utf8')),
  );
  const outages = scenarios.flatMap((one) => one.outages).filter(({ probe }) => probe !== 'api-readyz');
  return { exitCode, text: output.replaceAll(/\s+/g, ' '), outages, pace, result: scenarios[0] };
}
