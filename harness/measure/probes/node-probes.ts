// Samples the API from workers, on the ways of their kubelets and pods. Workers have no Node.js, so each sample is a call of curl, with the
// certificate of kubelet, which stays on its host.
import { ANY_EXIT_CODE, type Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { FailureKind, ProbeDefinition, Sample } from '../../record/events.ts';
import type { Stamp } from '../../util/clock.ts';
import { asError } from '../../util/errors.ts';
import { filterAsync } from '../../util/filter-async.ts';
import { groupedBy } from '../../util/grouped.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import {
  startStreamMonitor,
  type VipMonitorOptions,
  type Monitor,
  type MonitoredStream,
} from '../monitors/stream.ts';

export interface NodeProbesOptions extends Omit<VipMonitorOptions, 'vip'> {
  /** After this time the probes end by themselves, in case holdfast is gone. */
  readonly maxDurationMs: number;
}

/** Exit codes of curl. */
const FAILURES: Readonly<Record<number, FailureKind>> = {
  7: 'refused',
  28: 'timeout',
  35: 'reset',
  52: 'reset',
  55: 'reset',
  56: 'reset',
  58: 'tls',
};

const TRIAL_TIMEOUT_MS = 10_000;

/**
 * Arguments: the kubeconfig, then for each series its number, URL, interval and timeout in seconds, and how many samples it takes. Prints a
 * line for each sample: its series, start in ms since 1970, exit code, HTTP status, and duration in seconds. Empty lines end the
 * script once its output is closed. The server's certificate is not checked, because nothing is sent to it that it could misuse.
 */
const SCRIPT = `conf=$1; shift
value() { sed -n "s/^ *$1: *//p" "$conf" | tr -d '"' | head -n 1; }
pem() { file=$(value "$1"); if [ -n "$file" ]; then cat "$file"; else value "$1-data" | base64 -d; fi; }
certificate=$(pem client-certificate); key=$(pem client-key)
sample() {
  at=$(date +%s%3N)
  answer=$(printf '%s\\n' "$certificate" | { printf '%s\\n' "$key" | LC_ALL=C curl -sk -A ${USER_AGENT} --noproxy '*' -o /dev/null -m "$3" \\
    \${key:+--cert /dev/fd/3 --key /dev/stdin} -w '%{http_code} %{time_total}' "$2"; } 3<&0)
  echo "$1 $at $? $answer"
}
series() { left=$5; while [ $((left -= 1)) -ge 0 ]; do echo; sample "$1" "$2" "$4" & sleep "$3"; done; wait; }
while [ $# -gt 0 ]; do series "$@" & shift 5; done
wait`;

/**
 * Leaves out series that do not succeed at first, with a note: some networks do not offer Services to the host itself.
 * @param definitions with `from` and `kubeconfig`
 */
export async function startNodeProbes(
  testbed: Pick<Testbed, 'host'>,
  definitions: readonly ProbeDefinition[],
  options: NodeProbesOptions,
): Promise<Monitor> {
  const { journal, clock } = options;
  const working = await filterAsync(definitions, async (definition) => {
    const problem = await tryOnce(testbed.host(definition.from ?? ''), definition);
    if (problem === undefined) return true;
    const text = `${definition.name} is not measured: ${definition.url}: ${problem}`;
    journal.append({ type: 'note', atMs: clock.now(), text });
    return false;
  });
  const streams = [...groupedBy(working, ({ from = '' }) => from)].map(([name, own]) =>
    streamOf(testbed.host(name), own, options),
  );
  return startStreamMonitor('first samples of the API from workers', options, streams);
}

/** @returns why it failed */
async function tryOnce(host: Host, definition: ProbeDefinition): Promise<string | undefined> {
  // A busy host is no reason to leave it out.
  const patient = { ...definition, intervalMs: 10, timeoutMs: TRIAL_TIMEOUT_MS / 2 };
  try {
    const options = { timeoutMs: TRIAL_TIMEOUT_MS, acceptExitCodes: ANY_EXIT_CODE };
    const { stdout, stderr } = await host.run(commandFor([patient], patient.intervalMs), options);
    const sample = sampleIn(stdout.trim(), [definition], (atMs) => ({ atMs }));
    return sample?.ok ? undefined : stderr.trim() || (sample?.detail ?? 'no answer');
  } catch (thrown) {
    return asError(thrown).message;
  }
}

function commandFor(definitions: readonly ProbeDefinition[], durationMs: number): readonly string[] {
  const words = definitions.flatMap(({ url, intervalMs, timeoutMs }, index) =>
    [index, url, intervalMs / 1000, timeoutMs / 1000, Math.ceil(durationMs / intervalMs)].map(String),
  );
  return ['sh', '-c', SCRIPT, 'sh', definitions[0]?.kubeconfig ?? '', ...words];
}

function streamOf(
  host: Host,
  probes: readonly ProbeDefinition[],
  { journal, clock, maxDurationMs }: NodeProbesOptions,
): MonitoredStream {
  return {
    host,
    what: 'curl',
    argv: commandFor(probes, maxDurationMs),
    open: (stamp) => {
      const heard = new Set<string>();
      return {
        read: (line) => {
          const sample = sampleIn(line, probes, stamp);
          if (!sample) return heard.size === probes.length;
          if (heard.size === 0) journal.append({ type: 'probes.started', atMs: clock.now(), probes });
          heard.add(sample.probe);
          journal.append(sample);
          return heard.size === probes.length;
        },
        finish: (atMs, end) => {
          const how = { ordered: !end, reason: end?.text ?? 'stopped' };
          journal.append({ type: 'probes.stopped', atMs, from: host.name, ...how });
        },
      };
    },
  };
}

/** undefined for anything else than a line of the script. */
function sampleIn(
  line: string,
  probes: readonly ProbeDefinition[],
  stamp: (epochMs: number) => Stamp,
): Sample | undefined {
  const words = /^(\d+) (\d+) (\d+) (\d+) ([\d.]+)$/.exec(line)?.slice(1).map(Number);
  const [index = -1, epochMs = 0, exitCode = 0, status = 0, seconds = 0] = words ?? [];
  const probe = probes[index]?.name;
  if (probe === undefined) return undefined;
  const taken = { type: 'sample', ...stamp(epochMs), probe, durationMs: 1000 * seconds, lateMs: 0 } as const;
  if (exitCode !== 0)
    return {
      ...taken,
      ok: false,
      failure: FAILURES[exitCode] ?? 'other',
      detail: `exit code ${exitCode} of curl`,
    };
  if (status === 200) return { ...taken, ok: true, status };
  return { ...taken, ok: false, failure: 'status', status, detail: `HTTP status ${status}` };
}
