// Parses the conditions of --abort-when, and checks them against the live state of a scenario.
import { kubernetesNodeHosts, type Description } from '../../domain/description.ts';
import { missingRequirement } from '../../domain/facts.ts';
import type { LiveState } from '../../record/live-state.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';
import { formatDuration } from '../../util/text.ts';

/** A shorter condition could be met by the normal pause between two samples. */
const MIN_CONDITION_DURATION_MS = 1_000;
const EXAMPLE_CONDITIONS = [
  'api down 60s',
  'vip lost 20s',
  'etcd unhealthy 30s',
  '2 nodes not ready 90s',
] as const;

export interface AbortCondition {
  /** The condition as the user wrote it, in lower case and with single spaces. */
  readonly text: string;
  readonly subject: 'api' | 'vip' | 'etcd' | 'nodes';
  /** How many nodes must be not Ready. Only conditions about nodes use this field. */
  readonly least: number;
  readonly durationMs: number;
}

/** @throws UsageError for an invalid condition; the hint lists the valid forms */
export function parseAbortCondition(text: string): AbortCondition {
  const normalized = text.trim().toLowerCase().replaceAll(/\s+/g, ' ');
  const [, count, subject = '', duration = ''] =
    /^(?:(\d+) )?(api down|vip lost|etcd unhealthy|nodes? not ready) (\S+)$/.exec(normalized) ?? [];
  const isNodes = subject.startsWith('node');
  const durationMs = parseDurationMs(duration);
  if (subject === '' || durationMs === undefined || isNodes !== (count !== undefined) || count === '0') {
    throw new UsageError(`invalid --abort-when "${text}"`, {
      hint: `Use ${EXAMPLE_CONDITIONS.map((one) => `"${one}"`).join(', ')}, with any duration such as 30s or 2m`,
    });
  }
  if (durationMs < MIN_CONDITION_DURATION_MS) {
    throw new UsageError(`--abort-when "${text}" is too short: the minimum is 1s`);
  }
  const [first] = isNodes ? (['nodes'] as const) : [subject.split(' ')[0] as 'api' | 'vip' | 'etcd'];
  return { text: normalized, subject: first, least: Number(count ?? 1), durationMs };
}

/** Returns the reason why a condition can never be met on this cluster, or undefined if it can be met. */
export function unobservableReason(
  { subject, text, least }: AbortCondition,
  topology: Description,
): string | undefined {
  const missing = subject === 'vip' ? missingRequirement(topology, ['vip']) : undefined;
  if (missing !== undefined) return `"${text}" cannot be observed: ${missing}`;
  const nodes = kubernetesNodeHosts(topology).length;
  return subject === 'nodes' && least > nodes
    ? `"${text}" can never happen: the cluster has only ${nodes} nodes`
    : undefined;
}

export interface MetAbortCondition {
  readonly condition: string;
  /** The time since which the condition has been true without interruption. */
  readonly sinceMs: number;
  /** A description for the journal and the error message. */
  readonly detail: string;
}

/** Returns the first condition that has been true for its full duration, or undefined if there is none. */
export function firstMetAbortCondition(
  conditions: readonly AbortCondition[],
  live: LiveState,
  nowMs: number,
): MetAbortCondition | undefined {
  for (const condition of conditions) {
    const sinceMs = conditionTrueSinceMs(condition, live);
    if (sinceMs === undefined || nowMs - sinceMs < condition.durationMs) continue;
    const detail = `${describeMetCondition(condition, live)} for ${formatDuration(nowMs - sinceMs)}`;
    return { condition: condition.text, sinceMs, detail };
  }
  return undefined;
}

/** Returns the conditions that no running probe measures. */
export function unmeasuredAbortConditions(
  conditions: readonly AbortCondition[],
  live: LiveState,
): readonly string[] {
  return conditions
    .filter(({ subject }) => subject === 'api' || subject === 'etcd')
    .filter((condition) => conditionTrueSinceMs(condition, live) === undefined)
    .map(({ text }) => text);
}

/** The API and etcd count as down since their last successful response, so probes that hang count as failures too. */
function conditionTrueSinceMs({ subject, least }: AbortCondition, live: LiveState): number | undefined {
  if (subject === 'vip') return live.vipLostSinceMs;
  return subject === 'nodes' ? live.notReadySinceMs(least) : live.answeredMs(subject);
}

function describeMetCondition({ subject }: AbortCondition, live: LiveState): string {
  switch (subject) {
    case 'api':
      return 'no request to the API through the VIP succeeded';
    case 'etcd':
      return 'no etcd member was healthy';
    case 'vip':
      return 'no master held the VIP';
    case 'nodes':
      return `${live.nodesNotReady.join(', ')} ${live.nodesNotReady.length === 1 ? 'was' : 'were'} not Ready`;
  }
}
