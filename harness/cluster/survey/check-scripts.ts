// Reads the check scripts that keepalived.conf refers to, as in kubeadm's high-availability guide. The expected failover depends on what
// such a script checks.
import {
  isStandardToolCommand,
  MAX_SCRIPT_BYTES,
  programOfCommand,
} from '../../config/keepalived/keepalived-scripts.ts';
import type { Host } from '../../hosts/host.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';

/** Adds the file content to each track script that is a script file on the host. */
export async function loadTrackScriptContents(
  host: Host,
  instances: readonly VrrpInstance[],
): Promise<readonly VrrpInstance[]> {
  return Promise.all(
    instances.map(async (instance) => ({
      ...instance,
      trackScripts: await Promise.all(instance.trackScripts.map((script) => loadScriptContent(host, script))),
    })),
  );
}

async function loadScriptContent(host: Host, script: TrackScript): Promise<TrackScript> {
  const path = programOfCommand(script.command);
  // Well-known programs are not read, because every steady-state check runs this code and each command on a host takes CPU time from the
  // cluster.
  if (!path.startsWith('/') || (/^(\/usr)?\/s?bin\//.test(path) && isStandardToolCommand(path)))
    return script;
  const print = `[ ! -f "$1" ] || [ "$(head -c 2 "$1")" != '#!' ] || head -c ${MAX_SCRIPT_BYTES} "$1"`;
  const argv = ['sh', '-c', print, 'sh', path];
  const { stdout } = await host.run(argv, { timeoutMs: 10_000 });
  return stdout.startsWith('#!') && stdout.length < MAX_SCRIPT_BYTES
    ? { ...script, content: stdout }
    : script;
}
