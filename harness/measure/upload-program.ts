// Copies one of holdfast's measuring programs to a host.
import { posix } from 'node:path';
import { type Host, pasteableCommand } from '../hosts/host.ts';
import { EnvironmentError } from '../util/errors.ts';

/** The default folder for uploaded programs, which only root can write to. The probe pods mount it (fixtures/manifests/probe-pods.yaml). */
const PROGRAMS = '/usr/local/lib/holdfast';
const NOT_OWN = 73;
const OWN_FOLDER = `mkdir -p -m 755 "$1" && { [ ! -L "$1" ] && [ -O "$1" ] || exit ${NOT_OWN}; }`;

/**
 * @param folder replaces the default folder, which needs root. Its owner is checked, because in /tmp another user could create it first and
 * replace the program, which gets the cluster's credentials.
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
