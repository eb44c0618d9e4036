// Chooses the file for the whole output of the user's commands. It can hold secrets that they generate, which no mask knows.
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { stateDirectory } from '../../hosts/state-directory.ts';

const MAX_KEPT_LOGS = 20;

/**
 * CI jobs publish the folder of a run, so there the file goes to the state directory, unless the user asks.
 * @param inRunFolder such as reports/<run>/hosts/provision.log
 */
export function outputLogPath(inRunFolder: string): string {
  const { CI = '', HOLDFAST_PUBLISH_OUTPUT } = process.env;
  if (/^(false|0|)$/.test(CI) || HOLDFAST_PUBLISH_OUTPUT === '1' || inRunFolder.startsWith(stateDirectory()))
    return inRunFolder;
  const folder = join(stateDirectory(), 'output');
  // The ID of a run begins with its time.
  for (const old of existsSync(folder) ? readdirSync(folder).sort().slice(0, -MAX_KEPT_LOGS) : [])
    rmSync(join(folder, old), { force: true });
  return join(folder, `${basename(dirname(dirname(inRunFolder)))}-${basename(inRunFolder)}`);
}
