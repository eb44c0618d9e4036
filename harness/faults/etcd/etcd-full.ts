// Makes etcd refuse writes, as when its space quota is reached.
//
// etcd then raises the alarm NOSPACE for the member, and every member refuses writes until the alarm is disarmed (etcd.io,
// "Space quota"). This fault raises the same alarm through the API. It neither writes data nor changes the quota, so disarming is the
// whole way back.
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
      // It fails until etcd has a quorum, and is then retried. Only an answer with a header is a list of alarms; errors have none.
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

/** The file with the ID of the member. */
function memberOf(id: string): string {
  return `${UNDO_FOLDER}/${id}.member`;
}

function change(action: 'ACTIVATE' | 'DEACTIVATE', id: string): string {
  return `etcd maintenance/alarm '{"action": "${action}", "alarm": "NOSPACE", "memberID": "'$(cat ${memberOf(id)})'"}'`;
}

/** An alarm that exists must not be disarmed afterwards. */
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

/** A lease of a second is a write that leaves nothing behind. */
async function checkWrite({ testbed }: FaultCall, target: string): Promise<Evidence> {
  const { message = 'succeeded' } = await askEtcd(testbed, target, 'lease/grant', '{"TTL": "1"}');
  return {
    witness: `a write on ${target}`,
    holds: message.includes('space exceeded'),
    detail: message,
  };
}
