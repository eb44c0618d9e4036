// Changes settings of the machine on which the Docker Engine runs. The changes are made from a privileged container on the machine's
// network, so that holdfast itself does not need root.
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { withLock } from '../../../hosts/leases.ts';
import { stateDirectory } from '../../../hosts/state-directory.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { IMAGE_LABEL_VALUE, HOLDFAST_LABEL_KEY, IMAGE_NAME_LABEL } from '../containers/labels.ts';
import { type MachinePrivileges, privilegedHostConfig } from './capabilities.ts';

const LOCK_TIMEOUT_MS = 60_000;

interface ScriptContainer {
  readonly image: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Runs a shell script with root privileges on the Docker Engine's machine, and returns its output. */
export function runOnEngineMachine(
  docker: Docker,
  { machine, ...container }: ScriptContainer & { readonly machine: MachinePrivileges },
  script: string,
): Promise<string> {
  return runInContainer(docker, container, script, { ...privilegedHostConfig(machine), NetworkMode: 'host' });
}

/**
 * The engine removes the container when the script ends, even if holdfast was killed. A container that never started is found by its lab
 * label and removed with the lab.
 */
export async function runInContainer(
  docker: Docker,
  { image, labels }: ScriptContainer,
  script: string,
  hostConfig: Docker.HostConfig,
): Promise<string> {
  const container = await docker.createContainer({
    Image: image,
    Labels: { ...labels },
    Entrypoint: ['timeout', '25', 'sh', '-euc', script],
    Cmd: [],
    Tty: true,
    HostConfig: { ...hostConfig, AutoRemove: true },
  });
  const output = text(await container.attach({ stream: true, stdout: true, stderr: true }));
  const removed = container.wait({ condition: 'removed' }) as Promise<{ readonly StatusCode: number }>;
  const [rawOutput, { StatusCode: exitCode }] = await Promise.all([output, removed, container.start()]);
  const lines = rawOutput.replaceAll('\r', '').trim();
  if (exitCode === 0) return lines;
  throw new EnvironmentError(
    `a script failed on the machine of the Docker Engine: ${lines || `exit code ${exitCode}`}`,
  );
}

/**
 * Serialises changes to the machine's settings. Otherwise a lab that is created while the last lab is being removed could lose its
 * settings, or record raised limits as the machine's original values.
 */
export function withMachineLock<T>(work: () => Promise<T>): Promise<T> {
  const lock = {
    name: 'the lock on the settings of this machine',
    holder: 'another holdfast process changes them',
  };
  return withLock(join(stateDirectory(), 'machine'), LOCK_TIMEOUT_MS, work, lock);
}

/**
 * Returns the id of an observer image, which has the programs that scripts on the engine's machine need. Returns undefined if the Docker
 * Engine has no such image.
 */
export async function findImageWithTools(docker: Docker): Promise<string | undefined> {
  const label = [`${HOLDFAST_LABEL_KEY}=${IMAGE_LABEL_VALUE}`, `${IMAGE_NAME_LABEL}=observer`];
  return (await docker.listImages({ filters: { label } }))[0]?.Id;
}
