// The folder for state that is shared by all holdfast processes of a machine.
import { homedir } from 'node:os';
import { join } from 'node:path';

/** Returns HOLDFAST_STATE_DIR if it is set. Otherwise root uses /var/lib/holdfast, and other users use their XDG state directory. */
export function stateDirectory(
  environment: NodeJS.ProcessEnv = process.env,
  isRoot: boolean = process.getuid?.() === 0,
): string {
  if (environment.HOLDFAST_STATE_DIR) return environment.HOLDFAST_STATE_DIR;
  if (isRoot) return '/var/lib/holdfast';
  return join(environment.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'holdfast');
}
