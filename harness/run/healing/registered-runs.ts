// The register of runs whose journals may contain unhealed faults. Each run writes a file on the testbed's observer, so that any process
// can find the run's journal, and so that the register disappears with the testbed.
import { posix, resolve } from 'node:path';
import { type Testbed, testbedRecordsLocation, type TestbedFolders } from '../../hosts/provider.ts';
import type { RunFolder } from '../../record/run-folder.ts';

const RUNS_SUBFOLDER = 'runs';
const COMMAND_TIMEOUT_MS = 10_000;

/** A run that may have left faults on the testbed. */
export interface RegisteredRun {
  readonly id: string;
  /** The path of the journal on the machine that started the run. */
  readonly journal: string;
}

/** Registers a run on the testbed. Call this before the run's first fault. */
export async function registerRunOnTestbed(testbed: Testbed, { id, journal }: RunFolder): Promise<void> {
  const { host, folder } = runRegisterLocation(testbed);
  await host.upload(posix.join(folder, id), `${resolve(journal)}\n`);
}

/** Removes a run from the register. Call this when all faults of the run are healed; a second call does nothing. */
export async function unregisterRunFromTestbed(
  testbed: Testbed,
  { id }: Pick<RegisteredRun, 'id'>,
): Promise<void> {
  const { host, folder } = runRegisterLocation(testbed);
  await host.run(['rm', '-f', posix.join(folder, id)], { timeoutMs: COMMAND_TIMEOUT_MS });
}

/** Returns the runs that are registered on the testbed, newest first. */
export async function listRegisteredRuns(testbed: Testbed): Promise<readonly RegisteredRun[]> {
  const { host, folder } = runRegisterLocation(testbed);
  const script = `cd ${folder} 2> /dev/null || exit 0
for run in *; do [ ! -e "$run" ] || echo "$run $(cat "$run")"; done`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: COMMAND_TIMEOUT_MS });
  return stdout
    .split('\n')
    .flatMap((line) => {
      const [, id, journal] = /^(\S+) (.+)$/.exec(line) ?? [];
      return id === undefined || journal === undefined ? [] : [{ id, journal }];
    })
    .sort((one, other) => (one.id < other.id ? 1 : -1));
}

function runRegisterLocation(testbed: Testbed): TestbedFolders['notes'] {
  const { host, folder } = testbedRecordsLocation(testbed);
  return { host, folder: posix.join(folder, RUNS_SUBFOLDER) };
}
