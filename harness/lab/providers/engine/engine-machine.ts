// Changes the machine of the engine from a container with its network and privileges, so that holdfast itself needs no root.
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { withLock } from '../../../hosts/leases.ts';
import { stateDirectory } from '../../../hosts/state-directory.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { IMAGE_LABEL_VALUE, LABEL, NAME_LABEL } from '../containers/labels.ts';
import { missingCapabilities, moduleBinds, privileges } from './capabilities.ts';

const LOCK_TIMEOUT_MS = 60_000;

/** The engine removes the container when it ends, also if holdfast was killed. One that never started has the label of a lab. */
export async function onEngineMachine(
  docker: Docker,
  { image, labels }: { readonly image: string; readonly labels: Readonly<Record<string, string>> },
  script: string,
): Promise<string> {
  const container = await docker.createContainer({
    Image: image,
    Labels: { ...labels },
    Entrypoint: ['timeout', '25', 'sh', '-euc', script],
    Cmd: [],
    Tty: true,
    HostConfig: {
      ...privileges(await missingCapabilities()),
      NetworkMode: 'host',
      Binds: moduleBinds(),
      AutoRemove: true,
    },
  });
  const output = text(await container.attach({ stream: true, stdout: true, stderr: true }));
  const removed = container.wait({ condition: 'removed' }) as Promise<{ readonly StatusCode: number }>;
  const [said, { StatusCode: exitCode }] = await Promise.all([output, removed, container.start()]);
  const lines = said.replaceAll('\r', '').trim();
  if (exitCode === 0) return lines;
  throw new EnvironmentError(
    `cannot change the machine of the Docker Engine: ${lines || `exit code ${exitCode}`}`,
  );
}

/** A lab that comes while the last one goes must neither lose its settings nor take them for the machine's own. */
export function withMachineLock<T>(work: () => Promise<T>): Promise<T> {
  const lock = {
    name: 'the lock on the settings of this machine',
    holder: 'another holdfast process changes them',
  };
  return withLock(join(stateDirectory(), 'machine'), LOCK_TIMEOUT_MS, work, lock);
}

/** An image with the programs for that; undefined if no lab was ever made from this engine's images. */
export async function imageWithTools(docker: Docker): Promise<string | undefined> {
  const label = [`${LABEL}=${IMAGE_LABEL_VALUE}`, `${NAME_LABEL}=observer`];
  return (await docker.listImages({ filters: { label } }))[0]?.Id;
}
