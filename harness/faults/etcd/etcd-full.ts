// This fault makes etcd refuse writes, as it does when its space quota is reached.
//
// At the quota, etcd raises the NOSPACE alarm, and all members refuse writes until the alarm is disarmed (etcd.io, "Space quota"). The
// fault raises the same alarm through etcd's API. It writes no data and keeps the quota, so the undo only has to disarm the alarm.
import { alarmsOn, askEtcd } from '../../kube/etcd.ts';
import { etcdShell } from '../../domain/etcd-shell.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstReason, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { UNDO_FOLDER, writeDurably } from '../undo/own-undo.ts';

const ALARMS = `etcd maintenance/alarm '{"action": "GET"}'`;

export const etcdFull = onHosts({
  name: 'etcd-full',
  summary: 'Makes etcd refuse every write, with the alarm that it raises when its space quota is reached.',
  effect: () => ({ etcdRefusesWrites: true }),
  unavailable: firstReason(whyNot),
  scripts: ({ topology, targets, id }) =>
    targets.map((host) => ({
      host,
      inject: `${etcdShell(topology, host)}
etcd maintenance/status '{}' | sed -n 's/.*"member_id": *"\\([0-9]*\\)".*/\\1/p' | ${writeDurably(memberOf(id))}
[ -s ${memberOf(id)} ] || { echo "etcd does not answer" >&2; exit 1; }
${change('ACTIVATE', id)} | grep -q '"alarm": *"NOSPACE"'`,
      // The undo fails, and is retried, until etcd has quorum. It tells a list of alarms from an error by the `header` field, which errors
      // lack.
      undo: `if [ -s ${memberOf(id)} ]; then
  ${etcdShell(topology, host)}
  ${change('DEACTIVATE', id)} > /dev/null
  alarms=$(${ALARMS} | tr -d ' \\n')
  case $alarms in *'"memberID":"'$(cat ${memberOf(id)})'"'*) exit 1 ;; *'"header":{'*'}') ;; *) exit 1 ;; esac
fi
rm -f ${memberOf(id)}`,
    })),
  evidence: onEachTarget(checkAlarm, checkWrite),

  remains: onEachTarget(checkAlarm),
});

function memberOf(id: string): string {
  return `${UNDO_FOLDER}/${id}.member`;
}

function change(action: 'ACTIVATE' | 'DEACTIVATE', id: string): string {
  return `etcd maintenance/alarm '{"action": "${action}", "alarm": "NOSPACE", "memberID": "'$(cat ${memberOf(id)})'"}'`;
}

/** The fault is refused if etcd already has an alarm, because the undo must not disarm a real alarm. */
async function whyNot({ testbed, topology }: FaultCall, target: string): Promise<string | undefined> {
  if (topology.hosts.find(({ name }) => name === target)?.etcdDataDir === undefined)
    return `${target} does not run etcd`;
  const { alarms = [], message } = await alarmsOn(testbed, target);
  if (message !== undefined) return `${target}: etcd does not answer requests in JSON (/v3): ${message}`;
  return alarms.length > 0 ? `${target}: etcd already has an alarm` : undefined;
}

async function checkAlarm({ testbed }: FaultCall, target: string): Promise<Evidence> {
  const { alarms = [], message } = await alarmsOn(testbed, target);
  const holds = alarms.some(({ alarm }) => alarm === 'NOSPACE');
  return {
    witness: `etcd on ${target}`,
    holds,
    detail: message ?? `${holds ? 'has' : 'does not have'} the alarm NOSPACE`,
  };
}

/** The test write is a one-second lease, which leaves nothing behind if etcd accepts it. */
async function checkWrite({ testbed }: FaultCall, target: string): Promise<Evidence> {
  const { message = 'succeeded' } = await askEtcd(testbed, target, 'lease/grant', '{"TTL": "1"}');
  return {
    witness: `a write on ${target}`,
    holds: message.includes('space exceeded'),
    detail: message,
  };
}
