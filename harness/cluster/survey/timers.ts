// Reads the failover timers of an existing cluster from the current settings of its components.
import type { ClusterTimers, ProcessName, DurationWithSource } from '../../domain/description.ts';
import { DEFAULT_TIMERS_MS } from '../../domain/facts.ts';
import { releaseFacts } from '../../domain/release-facts.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { hasProgram } from './components.ts';
import type { HostSurvey } from './host-survey.ts';
import type { KubernetesSurvey } from './kubernetes.ts';
import { etcdSetting, flagSetting, leaderElectionSetting, type ProgramSetting } from './settings.ts';

const LEADER_ELECTED_COMPONENTS = ['kube-controller-manager', 'kube-scheduler'] as const;

/** Maps holdfast's timer names to the field names in Kubernetes configuration files. */
const LEADER_ELECTION_FIELDS = {
  leaseDuration: 'leaseDuration',
  leaseRenewDeadline: 'renewDeadline',
  leaseRetryPeriod: 'retryPeriod',
} as const;

type TimerReading = DurationWithSource | { readonly unknown: string };

export interface SurveyedTimers {
  readonly timers: ClusterTimers;
  /** One message, with the reason, for each timer that could not be determined. */
  readonly unknown: readonly string[];
}

export function detectClusterTimers(
  surveys: readonly HostSurvey[],
  { version, leaseSeconds }: Pick<KubernetesSurvey, 'version' | 'leaseSeconds'>,
): SurveyedTimers {
  const readOn = (
    program: ProcessName,
    read: (survey: HostSurvey) => TimerReading,
  ): readonly TimerReading[] => {
    const hosts = surveys.filter((survey) => hasProgram(survey, program));
    return hosts.length === 0 ? [{ unknown: `no host in the inventory runs ${program}` }] : hosts.map(read);
  };
  const timers: Record<string, DurationWithSource> = {};
  const unknown: string[] = [];
  const add = (timer: keyof ClusterTimers, what: string, readings: readonly TimerReading[]): void => {
    const why = readings.flatMap((one) => ('unknown' in one ? [one.unknown] : []));
    const [slowest] = readings
      .flatMap((one) => ('value' in one ? [one] : []))
      .toSorted((one, other) => other.value - one.value);
    if (why.length > 0 || !slowest) unknown.push(`${what}: ${[...new Set(why)].join('; ')}`);
    else timers[timer] = slowest;
  };
  add(
    'etcdElection',
    "etcd's election timeout",
    readOn('etcd', (survey) =>
      parseDurationSetting(etcdSetting(survey, 'election-timeout'), DEFAULT_TIMERS_MS.etcdElection),
    ),
  );
  for (const timer of ['leaseDuration', 'leaseRenewDeadline', 'leaseRetryPeriod'] as const) {
    const key = LEADER_ELECTION_FIELDS[timer];
    const readings = LEADER_ELECTED_COMPONENTS.flatMap((component) => {
      const seconds = timer === 'leaseDuration' ? leaseSeconds[component] : undefined;
      return seconds
        ? [{ value: 1000 * seconds, from: `lease ${component} (leaseDurationSeconds)` }]
        : readOn(component, (survey) =>
            parseDurationSetting(leaderElectionSetting(survey, component, key), DEFAULT_TIMERS_MS[timer]),
          );
    });
    add(timer, `${key} of controller-manager and scheduler`, readings);
  }
  const graceMs = releaseFacts(version).nodeGraceMs;
  const grace = readOn('kube-controller-manager', (survey) =>
    parseDurationSetting(
      flagSetting(survey, 'kube-controller-manager', 'node-monitor-grace-period'),
      graceMs,
    ),
  );
  add('nodeGrace', 'the time after which a silent node is NotReady', grace);
  return { timers, unknown };
}

/** Parses a duration setting. A number without a unit, as etcd uses, means milliseconds. */
function parseDurationSetting(setting: ProgramSetting, defaultMs: number): TimerReading {
  if ('unknown' in setting) return setting;
  const { value, from } = setting;
  if (value === undefined) return { value: defaultMs, from: `default, not set in ${from}` };
  // Go durations can have several parts, such as "1m30s".
  const parts = /^\d+$/.test(value) ? [`${value}ms`] : (value.match(/[\d.]+[a-z]+/g) ?? []);
  const times = parts.map((part) => parseDurationMs(part) ?? NaN);
  const ms = times.reduce((sum, one) => sum + one, 0);
  return ms > 0 ? { value: ms, from } : { unknown: `cannot read the time "${value}" of ${from}` };
}
