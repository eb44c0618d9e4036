// Copies one of holdfast's measuring programs to a host.
import { posix } from 'node:path';
import { type Host, pasteableCommand } from '../hosts/host.ts';
import { EnvironmentError } from '../util/errors.ts';

/** The default folder for uploaded programs, which only root can write to. The probe pods mount it (fixtures/manifests/probe-pods.yaml). */
const DEFAULT_PROGRAM_FOLDER = '/usr/local/lib/holdfast';
const FOREIGN_FOLDER_EXIT_CODE = 73;
const CREATE_OWN_FOLDER_SCRIPT = `mkdir -p -m 755 "$1" && { [ ! -L "$1" ] && [ -O "$1" ] || exit ${FOREIGN_FOLDER_EXIT_CODE}; }`;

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
    const argv = ['sh', '-c', CREATE_OWN_FOLDER_SCRIPT, 'sh', folder];
    if (
      (await host.run(argv, { acceptExitCodes: [0, FOREIGN_FOLDER_EXIT_CODE] })).exitCode ===
      FOREIGN_FOLDER_EXIT_CODE
    ) {
      throw new EnvironmentError(`${host.name}: ${folder} belongs to another user, or is a link`, {
        hint: `holdfast runs programs from there. Remove it as root: ${pasteableCommand(['rm', '-r', folder])}`,
      });
    }
  }
  const path = posix.join(folder ?? DEFAULT_PROGRAM_FOLDER, name);
  await host.upload(path, code);
  return path;
}
