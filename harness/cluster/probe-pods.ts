// The idle pods from which the prober accesses services as a pod would.
import type { Host } from '../hosts/host.ts';

/** Finds the pod's first process; see fixtures/manifests/probe-pods.yaml. */
const PROCESS = 'pgrep -n -f "^node .* holdfast-client$"';

/** Runs a program of the host inside its probe pod, which mounts it at the same path. */
export function inProbePod(argv: readonly string[]): readonly string[] {
  const script = `pid=$(${PROCESS}) || { echo "no probe pod runs here" >&2; exit 1; }
exec nsenter --target "$pid" --mount --net --pid -- /usr/bin/"$@"`;
  return ['sh', '-c', script, 'sh', ...argv];
}

/** Runs a program of the host with the network of its probe pod. */
export function inProbePodNetwork(argv: readonly string[]): readonly string[] {
  return ['sh', '-c', `exec nsenter --target "$(${PROCESS})" --net -- "$@"`, 'sh', ...argv];
}

export async function hasProbePod(host: Host): Promise<boolean> {
  const { exitCode } = await host.run(['sh', '-c', PROCESS], { acceptExitCodes: [0, 1], timeoutMs: 5_000 });
  return exitCode === 0;
}
