// Ends the work of kubeadm when kubelet or the apiserver cannot run. kubeadm would wait for them for minutes without saying why.
import type { Host } from '../../hosts/host.ts';
import { asError, CommandError, HoldfastError } from '../../util/errors.ts';
import { stretched } from '../../util/patience.ts';

const INTERVAL_MS = 4_000;
/** kubeadm restarts kubelet while it configures it, and an apiserver may start before etcd, so a single failure means nothing. */
const CRASHES_FOR_MS = 8_000;
/** Errors of Go programs: "E1222 08:41:39.123456 …", "error: …" or "panic: …". In a container's log, more precedes them. */
const LAST_ERROR = `grep -oiE '(^|[ "])([EF][0-9]{4} |error:|panic:).*' | tail -n 1`;
const APISERVER_LOGS = '/var/log/containers/*_kube-apiserver-*.log';
/** kubelet's errors when the container runtime refuses to create the apiserver's pod, up to v1.5 and today. */
const POD_REFUSED = `journalctl --unit kubelet --lines 300 --output short-unix --no-pager |
grep -E '(pod infra container|CreatePodSandbox).*kube-apiserver-'`;

interface Program {
  readonly name: string;
  /** Shell: prints a number that grows with each failure, or nothing. */
  readonly failures: string;
  readonly lastError: string;
}

const PROGRAMS: readonly Program[] = [
  {
    name: 'kubelet',
    // Without credentials it has to fail.
    failures: `! ls /etc/kubernetes/*kubelet.conf > /dev/null 2>&1 || systemctl show kubelet --property NRestarts | cut -d = -f 2`,
    lastError: `journalctl --unit kubelet --lines 100 --output cat --no-pager | ${LAST_ERROR}`,
  },
  {
    name: 'kube-apiserver',
    // Every container has a new log.
    failures: `stat --format %Y ${APISERVER_LOGS} 2> /dev/null | sort -n | tail -n 1`,
    lastError: `tail -n 200 "$(ls -t ${APISERVER_LOGS} | head -n 1)" | ${LAST_ERROR}`,
  },
  {
    name: 'kube-apiserver',
    // Without a container it has no log.
    failures: `${POD_REFUSED} | tail -n 1 | cut -d . -f 1`,
    lastError: `${POD_REFUSED} | ${LAST_ERROR}`,
  },
];

/**
 * @param work gets a signal that is aborted when kubelet or the apiserver keeps crashing
 * @throws HoldfastError with its last error
 */
export async function unlessCrashing<T>(
  host: Host,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ended = new AbortController();
  const either = AbortSignal.any([signal, ended.signal]);
  const looks = PROGRAMS.map((program) => crashMonitor(program, host, either));
  let timer: NodeJS.Timeout | undefined;
  const crashing = new Promise<never>((_, reject) => {
    // A host that does not answer is the problem of kubeadm's command.
    const report = (thrown: unknown): void => {
      if (!(thrown instanceof CommandError)) reject(asError(thrown));
    };
    timer = setInterval(() => looks.forEach((look) => void look().catch(report)), stretched(INTERVAL_MS));
  });
  try {
    return await Promise.race([work(either), crashing]);
  } finally {
    clearInterval(timer);
    ended.abort();
  }
}

/** @returns a function that looks at the program, and throws once it has been crashing for too long */
function crashMonitor(program: Program, host: Host, signal: AbortSignal): () => Promise<void> {
  const print = async (script: string): Promise<string> =>
    (await host.run(['sh', '-c', script], { signal, timeoutMs: 10_000 })).stdout.trim();
  let failures = Infinity;
  let firstMs: number | undefined;
  return async () => {
    const found = await print(program.failures);
    if (found === '') return;
    const hasFailed = Number(found) > failures;
    failures = Number(found);
    if (!hasFailed) return;
    firstMs ??= performance.now();
    if (performance.now() - firstMs < CRASHES_FOR_MS) return;
    const reason = (await print(program.lastError)) || 'it gives no reason';
    throw new HoldfastError(`${host.name}: ${program.name} cannot start: ${reason}`);
  };
}
