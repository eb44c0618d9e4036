// Runs commands in the probe pods: idle pods from which the prober reaches Services the way a workload would.
import type { Host } from '../hosts/host.ts';

/** A command that prints the PID of the probe pod's main process; see fixtures/manifests/probe-pods.yaml. */
const PROCESS = 'pgrep -n -f "^node .* holdfast-client$"';

/** Wraps a command so that it runs inside the host's probe pod. The pod mounts the host's program at the same path. */
export function inProbePod(argv: readonly string[]): readonly string[] {
  const script = `pid=$(${PROCESS}) || { echo "no probe pod runs here" >&2; exit 1; }
exec nsenter --target "$pid" --mount --net --pid -- /usr/bin/"$@"`;
  return ['sh', '-c', script, 'sh', ...argv];
}

/** Wraps a command so that it runs on the host, but in the network namespace of the probe pod. */
export function inProbePodNetwork(argv: readonly string[]): readonly string[] {
  return ['sh', '-c', `exec nsenter --target "$(${PROCESS})" --net -- "$@"`, 'sh', ...argv];
}

export async function hasProbePod(host: Host): Promise<boolean> {
  const { exitCode } = await host.run(['sh', '-c', PROCESS], { acceptExitCodes: [0, 1], timeoutMs: 5_000 });
  return exitCode === 0;
}
