// Detects hosts and processes that restarted or exited during the scenario without a fault that explains it.
import type { HostVitalsEvent } from '../../../record/events.ts';
import { isRunningInVitals, VITALS_BOOT_KEY, VITALS_OOM_KILLS_KEY } from '../../../record/vitals-keys.ts';
import { pluralize } from '../../../util/text.ts';
import { type Check, inconclusive, invalid, listing, pass } from '../check.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';
import { restartExplanationTest } from '../../promise/expectations/explained-restarts.ts';

/**
 * These programs exit when they lose their lease, and kubelet restarts them with a back-off of up to five minutes. If such a program first
 * appears during a scenario, it had exited before that scenario.
 */
const PROGRAMS_WITH_BACK_OFF: ReadonlySet<string> = new Set(['kube-controller-manager', 'kube-scheduler']);

type HostStartTimes = HostVitalsEvent['lives'][string];

interface VitalsChange {
  readonly host: string;
  /** The name in the vitals event of what changed: a unit, a process, the host's boot or its count of OOM kills. */
  readonly what: string;
  readonly inWords: string;
}

export const onlyDeclaredFaults = {
  name: 'only-declared-faults',
  question: 'Were there no restarts of hosts or processes other than those the faults explain?',
  limit: 'no restarts other than those the faults explain',
  judge(record) {
    const taken = eventsOfType(record.events, 'vitals');
    const before = taken.find(({ when }) => when === 'before')?.lives;
    const after = taken.findLast(({ when }) => when === 'after')?.lives;
    if (!before || !after) {
      return inconclusive(
        `Start times of hosts and processes were not recorded ${before ? 'after' : 'before'} the scenario, so unexpected restarts cannot be detected.`,
      );
    }
    const hosts = record.run.topology.hosts.map(({ name }) => name);
    const changes = hosts.flatMap((host) => vitalsChangesOn(host, before[host], after[host]));
    const isExplained = restartExplanationTest(record);
    const unexplained = changes.filter(({ host, what }) => !isExplained(host, what));
    const measured = { value: unexplained.length, unit: 'unexplained' };
    if (unexplained.length > 0) {
      const [first = '', ...others] = unexplained.map(({ inWords }) => inWords);
      return invalid(listing([`Not explained by the faults: ${first}`, ...others]), measured);
    }
    const unknown = hosts.filter((host) => !hasBootEntry(before[host]) || !hasBootEntry(after[host]));
    if (unknown.length > 0) {
      return inconclusive(
        `Start times of ${unknown.join(' and ')} are missing, so unexpected restarts there cannot be detected.`,
        measured,
      );
    }
    const lives = Object.values(before).reduce((sum, of) => sum + Object.keys(of).length, 0);
    const found =
      changes.length === 0 ? 'no changes' : `${pluralize(changes.length, 'change')}, explained by the faults`;
    return pass(`Compared ${lives} start times on ${pluralize(hosts.length, 'host')}: ${found}.`, measured);
  },
} as const satisfies Check;

function hasBootEntry(lives: HostStartTimes | undefined): boolean {
  return lives?.[VITALS_BOOT_KEY] !== undefined;
}

/** Compares the vitals of a host before and after a scenario. A reboot counts as one change, not as a restart of every process. */
function vitalsChangesOn(
  host: string,
  before: HostStartTimes | undefined,
  after: HostStartTimes | undefined,
): VitalsChange[] {
  if (!before || !after) return [];
  const hasBooted =
    before[VITALS_BOOT_KEY] !== after[VITALS_BOOT_KEY] && hasBootEntry(before) && hasBootEntry(after);
  const killed =
    Number(after[VITALS_OOM_KILLS_KEY] ?? 0) - (hasBooted ? 0 : Number(before[VITALS_OOM_KILLS_KEY] ?? 0));
  const oomKills: VitalsChange[] =
    killed > 0
      ? [{ host, what: VITALS_OOM_KILLS_KEY, inWords: `${host} had ${pluralize(killed, 'OOM kill')}` }]
      : [];
  if (hasBooted) return [{ host, what: VITALS_BOOT_KEY, inWords: `${host} rebooted` }, ...oomKills];
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  const changed = names.filter(
    (what) =>
      what !== VITALS_OOM_KILLS_KEY &&
      what !== VITALS_BOOT_KEY &&
      before[what] !== after[what] &&
      !(before[what] === undefined && PROGRAMS_WITH_BACK_OFF.has(what)),
  );
  return [
    ...changed.map((what) => ({
      host,
      what,
      inWords: describeVitalsChange(host, what, before[what], after[what]),
    })),
    ...oomKills,
  ];
}

function describeVitalsChange(
  host: string,
  what: string,
  was: string | undefined,
  is: string | undefined,
): string {
  if (was === undefined) return `${what} appeared on ${host}`;
  if (is === undefined) return `${what} on ${host} is gone`;
  if (isRunningInVitals(was) && isRunningInVitals(is)) return `${what} on ${host} restarted`;
  const stateOf = (value: string): string => (isRunningInVitals(value) ? 'active' : value);
  return `${what} on ${host} changed from ${stateOf(was)} to ${stateOf(is)}`;
}
