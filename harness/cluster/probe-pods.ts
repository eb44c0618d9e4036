// Runs commands in the probe pods: idle pods from which the prober reaches Services the way a workload would.
import type { Host } from '../hosts/host.ts';

/** A command that prints the PID of the probe pod's main process; see fixtures/manifests/probe-pods.yaml. */
const PROBE_POD_PID_COMMAND = 'pgrep -n -f "^node .* holdfast-client$"';

/** Wraps a command so that it runs inside the host's probe pod. The pod mounts the host's program at the same path. */
export function commandInProbePod(argv: readonly string[]): readonly string[] {
  const script = `pid=$(${PROBE_POD_PID_COMMAND}) || { echo "no probe pod runs here" >&2; exit 1; }
exec nsenter --target "$pid" --mount --net --pid -- /usr/bin/"$@"`;
  return ['sh', '-c', script, 'sh', ...argv];
}

/** Wraps a command so that it runs on the host, but in the network namespace of the probe pod. */
export function commandInProbePodNetwork(argv: readonly string[]): readonly string[] {
  return ['sh', '-c', `exec nsenter --target "$(${PROBE_POD_PID_COMMAND})" --net -- "$@"`, 'sh', ...argv];
}

export async function hasProbePod(host: Host): Promise<boolean> {
  const { exitCode } = await host.run(['sh', '-c', PROBE_POD_PID_COMMAND], {
    acceptExitCodes: [0, 1],
    timeoutMs: 5_000,
  });
  return exitCode === 0;
}

export interface PodResolver {
  readonly address: string;
  /** The domain of the cluster, such as cluster.local. */
  readonly domain: string;
}

/** Reads the name server and the domain that kubelet has given to the probe pod. */
export async function readProbePodResolver(host: Host, signal: AbortSignal): Promise<PodResolver> {
  const { stdout } = await host.run(
    ['sh', '-c', `cat "/proc/$(${PROBE_POD_PID_COMMAND})/root/etc/resolv.conf"`],
    { signal },
  );
  const [, address = '127.0.0.1'] = /^nameserver +(\S+)/m.exec(stdout) ?? [];
  const [, domain = 'cluster.local'] = /^search.* svc\.(\S+)/m.exec(stdout) ?? [];
  return { address, domain };
}
