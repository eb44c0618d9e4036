// Waits for a cluster that the user's commands have left, and explains from its own logs why it does not become ready.
import type { V1Node, V1Pod } from '@kubernetes/client-node';
import { DISTRIBUTION_UNITS } from '../../domain/distributions.ts';
import { ANY_EXIT_CODE, type Host } from '../../hosts/host.ts';
import { UsageError } from '../../util/errors.ts';
import { stripControlCharacters } from '../../util/escape.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import { truncateMiddle } from '../../util/text.ts';
import { scaleTimeout } from '../../util/timeout-scale.ts';
import { sleepFor } from '../../util/wait.ts';
import type { LabStepContext } from '../build/context.ts';
import { bytesBeingDownloaded } from '../gateway/cache.ts';
import { readDownloads } from '../gateway/record.ts';

export interface Unready {
  readonly what: string;
  /** What stays the same while only the wording of the reason changes. The default is `what`. */
  readonly id?: string;
  /** The host whose logs may tell why. */
  readonly host?: string | undefined;
  /** Shell patterns for the names of the pods whose logs may tell why. */
  readonly logs?: readonly string[];
  readonly hint?: string;
}

type Attempt<T> = () => Promise<{ readonly done: T } | { readonly unready: readonly Unready[] }>;

/** A cluster gets this long after its last sign of progress, such as a download or another pod that is ready. */
const PATIENCE_MS = 90_000;
const POLL_INTERVAL_MS = 200;
const MAX_NAMED = 4;
const MAX_LINE_LENGTH = 400;

/** Prints the last lines of the pods that the arguments name, and the last errors of the units that fail or run Kubernetes. */
const PRINT_LOGS_SCRIPT = `exec 2> /dev/null; journalctl --sync
failing=$(systemctl list-units --type service --state failed,auto-restart --plain --no-legend | sed 's/\\.service .*//')
show() { awk '{ key = $0; gsub(/[0-9a-f]*[0-9][0-9a-f]*/, "", key); last[key] = NR; line[NR] = $0 }
  END { for (key in last) print last[key], line[last[key]] }' | sort -n | tail -n 3 | sed "s|^[0-9]* |$1: |"; }
for pod; do
  for file in /var/log/containers/$pod*.log; do
    name=\${file##*/}; [ ! -e "$file" ] || tail -n 20 "$file" | cut -d ' ' -f 4- | show "\${name%%_*}"
  done
done | awk '!seen[$0]++' | tail -n 8
for unit in $(printf '%s\\n' $failing kubelet containerd crio ${DISTRIBUTION_UNITS.join(' ')} | awk '!seen[$0]++'); do
  journalctl --boot --since=-3min --lines 400 --output cat --quiet "_SYSTEMD_UNIT=$unit.service" |
    grep -iE '^[EF][0-9]{4} |error|fatal|alert|emerg|panic|Failed at step' | show "$unit"
done`;

/** Returns the lines with which a message quotes the logs of a host. */
export async function quoteLogs(
  host: Host,
  signal: AbortSignal,
  pods: readonly string[] = [],
): Promise<readonly string[]> {
  const { stdout } = await host.run(['sh', '-c', PRINT_LOGS_SCRIPT, 'sh', ...pods], {
    signal,
    acceptExitCodes: ANY_EXIT_CODE,
  });
  const lines = createSecretMasker()(stripControlCharacters(stdout)).split('\n').filter(Boolean);
  return lines.length === 0
    ? []
    : [
        `From the logs of ${host.name}:`,
        ...lines.map((line) => `  ${truncateMiddle(line, MAX_LINE_LENGTH)}`),
      ];
}

/** Repeats the attempt while the cluster makes progress. Returns what is still not ready when it has stopped doing so. */
export async function awaitProgress<T>(
  { lab, signal }: LabStepContext,
  attempt: Attempt<T>,
  patienceMs = PATIENCE_MS,
): ReturnType<Attempt<T>> {
  const seen = new Set<string>();
  for (let sinceMs = performance.now(); ;) {
    const startedMs = performance.now();
    const answer = await attempt();
    if ('done' in answer) return answer;
    const downloads = readDownloads(lab.descriptor.runId).filter(({ sha256 }) => sha256).length;
    const signs = [
      answer.unready.map(({ what, id = what.replace(/:.*/s, '') }) => id).join(),
      `${downloads} ${await bytesBeingDownloaded()}`,
    ];
    if (signs.some((sign) => !seen.has(sign))) sinceMs = performance.now();
    if (performance.now() - sinceMs > scaleTimeout(patienceMs)) return answer;
    for (const sign of signs) seen.add(sign);
    // Asking must not take the CPU from the cluster that is starting.
    await sleepFor(Math.max(POLL_INTERVAL_MS, Math.min(performance.now() - startedMs, 5_000)), signal);
  }
}

/** @throws UsageError with the cluster's own logs */
export async function awaitOrExplain<T>(context: LabStepContext, attempt: Attempt<T>): Promise<T> {
  const answer = await awaitProgress(context, attempt);
  if ('done' in answer) return answer.done;
  throw await unreadyError(context, answer.unready);
}

export async function unreadyError(
  { lab, signal }: LabStepContext,
  unready: readonly Unready[],
): Promise<UsageError> {
  const host = unready.find((one) => lab.hosts.some(({ name }) => name === one.host))?.host;
  const pods = unready.flatMap((one) => (one.host === host ? (one.logs ?? []) : []));
  const more = unready.length - MAX_NAMED;
  const lines = [
    'your commands left a cluster that does not become ready:',
    ...unready
      .slice(0, MAX_NAMED)
      .map(({ what }) => `  ${truncateMiddle(stripControlCharacters(what), MAX_LINE_LENGTH)}`),
    ...(more > 0 ? [`  and ${more} more`] : []),
    ...(host === undefined ? [] : await quoteLogs(lab.host(host), signal, pods)),
  ];
  return new UsageError(lines.join('\n'), {
    hint: [...new Set(unready.flatMap(({ hint }) => hint ?? []))].join('\n→ '),
  });
}

export function unreadyNodes(nodes: readonly V1Node[]): readonly Unready[] {
  return nodes.flatMap(({ metadata: { name } = {}, status }) => {
    const { status: ready, message = 'it has not reported' } =
      status?.conditions?.find(({ type }) => type === 'Ready') ?? {};
    const hint = "let your commands install a pod network, or ask for holdfast's with supply: [pod-network]";
    return ready === 'True'
      ? []
      : {
          what: `the node ${name} is not Ready: ${message}`,
          host: name,
          ...(/cni/i.test(message) && { hint }),
        };
  });
}

/** The pods that fail come first, because the others often wait for them. */
export function unreadyPods(pods: readonly V1Pod[]): readonly Unready[] {
  const found = pods.flatMap(({ metadata: { name, namespace } = {}, spec, status = {} }) => {
    const { phase, conditions = [], initContainerStatuses = [], containerStatuses = [] } = status;
    if (
      phase === 'Succeeded' ||
      conditions.some(({ type, status: value }) => type === 'Ready' && value === 'True')
    )
      return [];
    const container = [...initContainerStatuses, ...containerStatuses].find(({ ready }) => !ready);
    const { reason, message } =
      container?.state?.waiting ??
      container?.state?.terminated ??
      conditions.find((one) => one.status === 'False') ??
      {};
    const id = `${namespace}/${name}`;
    const why = [reason ?? phase, message].filter(Boolean).join(', ');
    const isFailing = (container?.restartCount ?? 0) > 0 || /Err|BackOff/.test(why);
    return {
      isFailing,
      one: {
        id,
        what: `the pod ${id} is not ready: ${why}`,
        host: spec?.nodeName,
        logs: [`${name}_${namespace}_`],
      },
    };
  });
  return found
    .toSorted((one, other) => Number(other.isFailing) - Number(one.isFailing))
    .map(({ one }) => one);
}
