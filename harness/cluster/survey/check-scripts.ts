// Reads the check scripts that keepalived.conf refers to, as in kubeadm's high-availability guide. The expected failover depends on what
// such a script checks.
import {
  findStartProblem,
  isStandardToolCommand,
  MAX_SCRIPT_BYTES,
  programOfCommand,
} from '../../config/keepalived/keepalived-scripts.ts';
import type { Host } from '../../hosts/host.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';

/**
 * Prints whether the file is executable, whether keepalived has failed to start it for lack of "#!", and then its text. A program prints
 * nothing, and a text without "#!" is printed only if it starts with a byte order mark.
 */
const PRINT_SCRIPT = `[ -f "$1" ] && grep -qI . "$1" || exit 0
case $(stat -L -c %A "$1") in *[xst]*) echo yes ;; *) echo no ;; esac
if head -c 5 "$1" | grep -q '#!'; then echo no; head -c ${MAX_SCRIPT_BYTES} "$1"
elif journalctl --quiet --since -2min --identifier Keepalived_vrrp 2> /dev/null | grep -qF "exec-ing command '$1', error 8"; then echo yes
else echo no
fi`;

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
  const { stdout } = await host.run(['sh', '-c', PRINT_SCRIPT, 'sh', path], { timeoutMs: 10_000 });
  const [, executable, refused, raw] = /^(yes|no)\n(yes|no)\n(.*)$/s.exec(stdout) ?? [];
  if (raw === undefined) return script;
  const file = { raw, isExecutable: executable === 'yes', needsInterpreter: refused === 'yes' };
  return {
    ...script,
    ...(raw !== '' && raw.length < MAX_SCRIPT_BYTES && { content: raw }),
    ...findStartProblem(script.command, file),
  };
}
