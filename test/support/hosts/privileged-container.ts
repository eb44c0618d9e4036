// Runs a script in a privileged container on a host. runc and its files are in places of their own, as with k3s.
import type { Host } from '../../../harness/hosts/host.ts';

/** $1 is the script, and $2 a filter of jq for the specification. The container has the files of its host. */
const RUN_SCRIPT = `bundle=$(mktemp -d /run/own-runtime.XXXXXX) && cd "$bundle" && mkdir rootfs && cp "$(command -v runc)" runtime
mount --bind / rootfs && mount --make-private rootfs
trap 'umount rootfs && rmdir rootfs && rm -r "$bundle"' EXIT
./runtime spec && mv config.json usual
jq --arg script "$1" '.process += { terminal: false, args: ["sh", "-ec", $script] } | .annotations["io.kubernetes.cri.container-name"] = "agent"
  | del(.linux.maskedPaths, .linux.readonlyPaths) | (.mounts[] | select(.type == "sysfs")).options = ["rw"] | '"$2" usual > config.json
./runtime run "\${bundle##*.}" < /dev/null`;

export async function runPrivileged(host: Host, script: string, filter = '.'): Promise<string> {
  return (
    await host.run(['sh', '-ec', RUN_SCRIPT, 'sh', script, filter], { timeoutMs: 120_000 })
  ).stdout.trim();
}
