// Aborts a kubeadm command when kubelet or the apiserver keeps crashing. kubeadm itself would wait for minutes without reporting the
// reason.
import { type Host, shellQuote } from '../../hosts/host.ts';
import { asError, CommandError, HoldfastError } from '../../util/errors.ts';
import { scaleTimeout } from '../../util/timeout-scale.ts';

const CRASH_POLL_INTERVAL_MS = 4_000;
/**
 * A program must keep failing for this long to count as crashing. A single failure is normal: kubeadm restarts kubelet while configuring
 * it, and an apiserver may start before etcd.
 */
const MIN_CRASH_LOOP_MS = 8_000;
/** A program that is dying still logs errors, so a fatal line has precedence. */
const PICK_ERROR = `awk '/^[ "]?(F[0-9]+ |panic:)/ { fatal = $0 } { last = $0 } END { print (fatal ? fatal : last) }'`;
/**
 * This pipeline prints the last error in the log of a Go program, such as "E1222 08:41:39.123456 …", "error: …" or "panic: …". The pattern
 * is not anchored, because container logs have a prefix on each line.
 */
const LAST_ERROR_FILTER = `grep -oiE '(^|[ "])([EF][0-9]{4} |error:|panic:|\\[(ALERT|emerg)\\]|flag provided but|invalid value|level":"fatal).*' | ${PICK_ERROR}`;
/**
 * This pipeline prints kubelet's errors about the container runtime failing to create the apiserver's pod. It matches the wording up to
 * v1.5 and the current wording.
 */
const GREP_POD_SANDBOX_ERRORS = `journalctl --unit kubelet --lines 300 --output short-unix --no-pager |
grep -E '(pod infra container|CreatePodSandbox).*kube-apiserver-'`;

interface MonitoredProgram {
  readonly name: string;
  /** A shell command that prints a number that grows with each failure of the program. It may print nothing. */
  readonly failures: string;
  readonly lastError: string;
}

/** Each restart of a container creates a new log file, so the time of the newest log grows with each crash. */
function monitoredContainer(name: string): MonitoredProgram {
  const logs = `/var/log/containers/*_${shellQuote([name])}-*.log`;
  return {
    name,
    failures: `stat --format %Y ${logs} 2> /dev/null | sort -n | tail -n 1`,
    // The newest log may still be empty.
    lastError: `for log in $(ls -tr ${logs} | tail -n 2); do tail -n 200 "$log"; done | ${LAST_ERROR_FILTER}`,
  };
}

/** A program keeps failing at its start. */
export class ProgramCrashError extends HoldfastError {
  readonly program: string;
  /** The last error in the program's log. */
  readonly reason: string;

  constructor(host: string, program: string, reason: string) {
    super(`${host}: ${program} cannot start: ${reason}`);
    this.program = program;
    this.reason = reason;
  }
}

const MONITORED_PROGRAMS: readonly MonitoredProgram[] = [
  {
    name: 'kubelet',
    // Restarts are ignored until kubelet has a kubeconfig, because kubelet always fails without credentials.
    failures: `! ls /etc/kubernetes/*kubelet.conf > /dev/null 2>&1 || systemctl show kubelet --property NRestarts | cut -d = -f 2`,
    lastError: `journalctl --unit kubelet --lines 100 --output cat --no-pager | ${LAST_ERROR_FILTER}`,
  },
  monitoredContainer('kube-apiserver'),
  {
    name: 'kube-apiserver',
    // If the pod cannot be created, the apiserver has no log, and only kubelet reports the error.
    failures: `${GREP_POD_SANDBOX_ERRORS} | tail -n 1 | cut -d . -f 1`,
    lastError: `${GREP_POD_SANDBOX_ERRORS} | ${LAST_ERROR_FILTER}`,
  },
];

/**
 * Runs `work`, and aborts its signal when kubelet or the apiserver keeps crashing.
 * @param containers the names of further containers to monitor
 * @throws ProgramCrashError with the last error of the crashing program
 */
export async function runWithCrashMonitor<T>(
  host: Host,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
  containers: readonly string[] = [],
): Promise<T> {
  const ended = new AbortController();
  const workSignal = AbortSignal.any([signal, ended.signal]);
  const checks = [...MONITORED_PROGRAMS, ...containers.map(monitoredContainer)].map((program) =>
    createCrashCheck(program, host, workSignal),
  );
  let timer: NodeJS.Timeout | undefined;
  const crashing = new Promise<never>((_, reject) => {
    // Failed checks are ignored: if the host is unreachable, the kubeadm command reports that itself.
    const report = (thrown: unknown): void => {
      if (!(thrown instanceof CommandError)) reject(asError(thrown));
    };
    timer = setInterval(
      () => checks.forEach((check) => void check().catch(report)),
      scaleTimeout(CRASH_POLL_INTERVAL_MS),
    );
  });
  try {
    return await Promise.race([work(workSignal), crashing]);
  } finally {
    clearInterval(timer);
    ended.abort();
  }
}

/** @returns a function that checks the program once, and throws if the program has been crashing for too long */
function createCrashCheck(program: MonitoredProgram, host: Host, signal: AbortSignal): () => Promise<void> {
  const print = async (script: string): Promise<string> =>
    (await host.run(['sh', '-c', script], { signal, timeoutMs: 10_000 })).stdout.trim();
  let failures = Infinity;
  let firstFailureMs: number | undefined;
  return async () => {
    const found = await print(program.failures);
    if (found === '') return;
    const hasFailed = Number(found) > failures;
    failures = Number(found);
    if (!hasFailed) return;
    firstFailureMs ??= performance.now();
    if (performance.now() - firstFailureMs < MIN_CRASH_LOOP_MS) return;
    const reason = (await print(program.lastError)) || 'it gives no reason';
    throw new ProgramCrashError(host.name, program.name, reason);
  };
}
