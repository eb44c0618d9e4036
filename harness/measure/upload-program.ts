// Copies one of holdfast's measuring programs to a host.
import { posix } from 'node:path';
import { type Host, pasteableCommand } from '../hosts/host.ts';
import { EnvironmentError } from '../util/errors.ts';

/** Also mounted into the probe pods (fixtures/manifests/probe-pods.yaml). Only root can write there. */
const PROGRAMS = '/usr/local/lib/holdfast';
const NOT_OWN = 73;
const OWN_FOLDER = `mkdir -p -m 755 "$1" && { [ ! -L "$1" ] && [ -O "$1" ] || exit ${NOT_OWN}; }`;

/**
 * @param folder instead of the default, which needs root. It can be in /tmp, where another user could create it first and then replace the
 *   program, which gets the credentials of the cluster.
 * @returns the path of the program on the host
 * @throws EnvironmentError if the folder belongs to another user, or is a link
 */
export async function uploadProgram(
  host: Host,
  name: string,
  code: string,
  folder?: string,
): Promise<string> {
  if (folder !== undefined) {
    const argv = ['sh', '-c', OWN_FOLDER, 'sh', folder];
    if ((await host.run(argv, { acceptExitCodes: [0, NOT_OWN] })).exitCode === NOT_OWN) {
      throw new EnvironmentError(`${host.name}: ${folder} belongs to another user, or is a link`, {
        hint: `holdfast runs programs from there. Remove it as root: ${pasteableCommand(['rm', '-r', folder])}`,
      });
    }
  }
  const path = posix.join(folder ?? PROGRAMS, name);
  await host.upload(path, code);
  return path;
}
