// Reads the check scripts that keepalived.conf refers to (kubeadm's high-availability guide uses such
// a file). Expectations depend on what the script checks.
import { isPlainCommand, MOST_SCRIPT_BYTES, programOf } from '../../config/keepalived/keepalived-scripts.ts';
import type { Host } from '../../hosts/host.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';

/** Adds the content of track scripts that are script files on the host. */
export async function withScriptContents(
  host: Host,
  instances: readonly VrrpInstance[],
): Promise<readonly VrrpInstance[]> {
  return Promise.all(
    instances.map(async (instance) => ({
      ...instance,
      trackScripts: await Promise.all(instance.trackScripts.map((script) => withContent(host, script))),
    })),
  );
}

async function withContent(host: Host, script: TrackScript): Promise<TrackScript> {
  const path = programOf(script.command);
  // Every look at the steady state gets here, and each command on a host takes CPU time from the cluster.
  if (!path.startsWith('/') || (/^(\/usr)?\/s?bin\//.test(path) && isPlainCommand(path))) return script;
  const print = `[ ! -f "$1" ] || [ "$(head -c 2 "$1")" != '#!' ] || head -c ${MOST_SCRIPT_BYTES} "$1"`;
  const argv = ['sh', '-c', print, 'sh', path];
  const { stdout } = await host.run(argv, { timeoutMs: 10_000 });
  return stdout.startsWith('#!') && stdout.length < MOST_SCRIPT_BYTES
    ? { ...script, content: stdout }
    : script;
}
