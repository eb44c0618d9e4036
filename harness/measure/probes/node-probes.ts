// Samples the API from workers, over the same routes that their kubelets and pods use. Workers have no Node.js, so each sample runs curl
// with the kubelet's certificate, which never leaves the host.
import { ANY_EXIT_CODE, type Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { FailureKind, ProbeDefinition, Sample } from '../../record/events.ts';
import type { RunTimestamp } from '../../util/clock.ts';
import { asError } from '../../util/errors.ts';
import { filterAsync } from '../../util/filter-async.ts';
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

const FAILURE_BY_CURL_EXIT_CODE: Readonly<Record<number, FailureKind>> = {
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
 * The arguments of this script are the kubeconfig, and then five values per series: its number, URL, interval in seconds, timeout in
 * seconds, and number of samples. For each sample it prints the series number, the start in ms since 1970, curl's exit code, the HTTP
 * status, and the duration in seconds. It also prints empty lines, so that it dies when its output is closed. The server's certificate is
 * not checked, because the requests contain nothing that a server could misuse.
 */
const CURL_PROBE_SCRIPT = `conf=$1; shift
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
 * Starts the curl probes on the workers. A series whose first attempt fails is left out with a note, because on some networks the host
 * itself cannot reach Services.
 * @param definitions series that have `from` and `kubeconfig`
 */
export async function startNodeProbes(
  testbed: Pick<Testbed, 'host'>,
  definitions: readonly ProbeDefinition[],
  options: NodeProbesOptions,
): Promise<Monitor> {
  const { journal, clock } = options;
  const working = await filterAsync(definitions, async (definition) => {
    const problem = await takeTrialSample(testbed.host(definition.from ?? ''), definition);
    if (problem === undefined) return true;
    const text = `${definition.name} is not measured: ${definition.url}: ${problem}`;
    journal.append({ type: 'note', atMs: clock.now(), text });
    return false;
  });
  const streams = [...Map.groupBy(working, ({ from = '' }) => from)].map(([name, own]) =>
    curlProbeStream(testbed.host(name), own, options),
  );
  return startStreamMonitor('first samples of the API from workers', options, streams);
}

/**
 * Takes one trial sample.
 * @returns why it failed, or undefined if it succeeded
 */
async function takeTrialSample(host: Host, definition: ProbeDefinition): Promise<string | undefined> {
  // The trial has a long timeout, so that a series is not left out just because its host is busy.
  const patient = { ...definition, intervalMs: 10, timeoutMs: TRIAL_TIMEOUT_MS / 2 };
  try {
    const options = { timeoutMs: TRIAL_TIMEOUT_MS, acceptExitCodes: ANY_EXIT_CODE };
    const { stdout, stderr } = await host.run(curlProbeCommand([patient], patient.intervalMs), options);
    const sample = parseCurlSample(stdout.trim(), [definition], (atMs) => ({ atMs }));
    return sample?.ok ? undefined : stderr.trim() || (sample?.detail ?? 'no answer');
  } catch (thrown) {
    return asError(thrown).message;
  }
}

function curlProbeCommand(definitions: readonly ProbeDefinition[], durationMs: number): readonly string[] {
  const words = definitions.flatMap(({ url, intervalMs, timeoutMs }, index) =>
    [index, url, intervalMs / 1000, timeoutMs / 1000, Math.ceil(durationMs / intervalMs)].map(String),
  );
  return ['sh', '-c', CURL_PROBE_SCRIPT, 'sh', definitions[0]?.kubeconfig ?? '', ...words];
}

function curlProbeStream(
  host: Host,
  probes: readonly ProbeDefinition[],
  { journal, clock, maxDurationMs }: NodeProbesOptions,
): MonitoredStream {
  return {
    host,
    what: 'curl',
    argv: curlProbeCommand(probes, maxDurationMs),
    open: (stamp) => {
      const sampledSeries = new Set<string>();
      return {
        read: (line) => {
          const sample = parseCurlSample(line, probes, stamp);
          if (!sample) return sampledSeries.size === probes.length;
          if (sampledSeries.size === 0) journal.append({ type: 'probes.started', atMs: clock.now(), probes });
          sampledSeries.add(sample.probe);
          journal.append(sample);
          return sampledSeries.size === probes.length;
        },
        finish: (atMs, end) => {
          const how = { ordered: !end, reason: end?.text ?? 'stopped' };
          journal.append({ type: 'probes.stopped', atMs, from: host.name, probe: probes[0]?.name, ...how });
        },
      };
    },
  };
}

/** Parses one output line of the curl script. Returns undefined for any other line. */
function parseCurlSample(
  line: string,
  probes: readonly ProbeDefinition[],
  stamp: (epochMs: number) => RunTimestamp,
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
      failure: FAILURE_BY_CURL_EXIT_CODE[exitCode] ?? 'other',
      detail: `exit code ${exitCode} of curl`,
    };
  if (status === 200) return { ...taken, ok: true, status };
  return { ...taken, ok: false, failure: 'status', status, detail: `HTTP status ${status}` };
}
