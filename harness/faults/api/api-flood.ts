// One client lists everything again and again, as an agent does that was deployed without a cache. Priority and fairness should keep its
// requests from delaying those of others (kubernetes.io, "API Priority and Fairness").
//
// It uses the API as a service account, because administrators can be exempt from that. kubectl passes the requests on over one
// connection. It does less while its host has no free CPU time: in a lab, that host shares its cores with the whole cluster.
import { hostsWithRole } from '../../domain/description.ts';
import { kubectlOf, releaseOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { type FaultCall, type FaultPlan, firstReason, impaired, onEachTarget } from '../fault.ts';
import { checkHog, startHog, stopHog } from '../machine/resources.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently } from '../undo/own-undo.ts';
import { createObject, deleteObject, kubectl, whyNoObjects } from './api-objects.ts';

/** It does not exist. The API needs only its name. */
const ACCOUNT = { namespace: 'default', name: 'holdfast-flood' };
const VIEW = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' };
/** What this role may list. */
const LISTS = [
  ...['pods', 'configmaps', 'events', 'services', 'endpoints', 'serviceaccounts'].map(
    (one) => `api/v1/${one}`,
  ),
  ...['deployments', 'replicasets'].map((one) => `apis/apps/v1/${one}`),
];
/** Lists under way at most. */
const AT_ONCE = 10;
const ANSWER_S = 10;
/** With less idle time, in percent, each loop leaves out all rounds but one of these. */
const LEAST_IDLE = 10;
const BUSY_ROUNDS = 5;
const MEASURED_S = 4;

export const apiFlood = onHosts({
  name: 'api-flood',
  summary: 'Floods the API with requests that list all objects, like a client without a cache.',
  parameters: {
    perS: { summary: 'maximum number of list requests per second', default: 50, min: 1, max: 1000 },
  },
  effect: ({ topology, params }) => {
    if (releaseOf(topology).isFair) return {};
    const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
    return impaired(masters, `a client sends up to ${String(params['perS'])} lists per second`);
  },
  unavailable: firstReason((call, target) => whyNoObjects(call, target, 'binding', 'curl')),
  scripts: (plan) =>
    plan.targets.map((host) => {
      const folder = folderOf(plan.id);
      return {
        host,
        inject: `mkdir -p ${folder}
cat > ${folder}/flood.sh <<'FLOOD'
${floodScript(plan)}
FLOOD
${createObject(plan, host, { kind: 'binding', roleRef: VIEW, subjects: [{ kind: 'ServiceAccount', ...ACCOUNT }] })}
${startHog(plan.id, `sh ${folder}/flood.sh`)}`,
        undo: independently(`${stopHog(plan.id)}\nrm -rf ${folder}`, deleteObject(plan, host, 'binding')),
      };
    }),
  evidence: async (call) => [
    ...(await onEachTarget(checkAnswers)(call)),
    // Afterwards, because the client needs some time to start.
    ...(await onEachTarget(checkPriority)(call)),
  ],

  remains: checkHog,
});

function folderOf(id: string): string {
  return `/run/holdfast-${id}`;
}

/** Each of the loops writes how many lists were answered, and how often there was too little CPU time. */
function floodScript({ topology, params, id }: FaultPlan & { readonly id: string }): string {
  const folder = folderOf(id);
  const roundS = (AT_ONCE * LISTS.length) / Number(params['perS']);
  return `rm -f ${socketOf(id)}
${kubectlOf(topology)} --as ${accountInApi()} proxy --unix-socket=${socketOf(id)} &
list() {
  answered=0 waited=0 idle=0 all=0
  while :; do
    sleep ${roundS.toFixed(3)}
    read -r cpu user nice system free io irq soft stolen rest < /proc/stat
    spare=$((nice + free + io - idle)) passed=$((user + nice + system + free + io + irq + soft + stolen - all))
    idle=$((idle + spare)) all=$((all + passed))
    busy=$((100 * spare < ${LEAST_IDLE} * passed))
    waited=$((waited + busy))
    if [ $busy = 0 ] || [ $(((waited + $1) % ${BUSY_ROUNDS})) = 0 ]; then
      got=$(${listing(id, `{${LISTS.join(',')}}`)} -w '%{http_code}\\n' -o /dev/null | grep -c '^200$')
      answered=$((answered + got))
    fi
    echo "$answered $waited" > ${folder}/$1.count
  done
}
for one in $(seq ${AT_ONCE}); do list $one & sleep ${(roundS / AT_ONCE).toFixed(3)}; done
wait`;
}

function socketOf(id: string): string {
  return `${folderOf(id)}/api.sock`;
}

function accountInApi(): string {
  return `system:serviceaccount:${ACCOUNT.namespace}:${ACCOUNT.name}`;
}

/** Shell: a command line of curl, to which options are added. */
function listing(id: string, path: string): string {
  return `curl -s -A ${USER_AGENT} -m ${ANSWER_S} --unix-socket ${socketOf(id)} 'http://localhost/${path}'`;
}

async function checkAnswers({ testbed, id, params }: FaultCall, target: string): Promise<Evidence> {
  const sum = `cat ${folderOf(id)}/*.count 2> /dev/null | awk '{ answered += $1; waited += $2 } END { print answered + 0, waited + 0 }'`;
  // Each loop pauses before its first round.
  const pauseS = MEASURED_S + (AT_ONCE * LISTS.length) / Number(params['perS']);
  const script = `sleep 1; ${sum}; date +%s.%N; sleep ${pauseS.toFixed(1)}; ${sum}; date +%s.%N`;
  const timeoutMs = 20_000 + 1_000 * pauseS;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs });
  const [answered0 = NaN, , fromS = NaN, answered1 = NaN, waited = NaN, toS = NaN] = stdout
    .trim()
    .split(/\s+/)
    .map(Number);
  const perS = Math.round((answered1 - answered0) / (toS - fromS));
  const bound = waited > 0 ? '; it sends fewer, because its host has no free CPU time' : '';
  return {
    witness: `client on ${target}`,
    holds: answered1 > answered0,
    detail: `${perS} lists per second are answered, of at most ${String(params['perS'])}${bound}`,
  };
}

/** The level at which the API handles the client, and what became of all requests of that level since the apiserver started. */
async function checkPriority({ testbed, topology, id }: FaultCall, target: string): Promise<Evidence> {
  const script = `uid=$(${listing(id, LISTS[0] ?? '')} -D - -o /dev/null | tr -d '\\r' | sed -n 's/^X-Kubernetes-Pf-Prioritylevel-Uid: //Ip')
[ -n "$uid" ] || exit 0
${kubectl(topology)} get prioritylevelconfigurations -o "jsonpath={.items[?(@.metadata.uid==\\"$uid\\")].metadata.name}"
echo
${kubectl(topology)} get --raw /debug/api_priority_and_fairness/dump_priority_levels || true`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 30_000 });
  return { witness: 'priority and fairness', holds: true, detail: priorityInWords(stdout) };
}

/** @param text the name of a level, and the table of all levels, whose columns are separated by commas */
export function priorityInWords(text: string): string {
  const [level = '', ...table] = text.split('\n').map((line) => line.trim());
  if (level === '') return 'the API does not report a priority level';
  const [header = [], ...rows] = table.map((line) => line.split(',').map((cell) => cell.trim()));
  const row = rows.find(([name]) => name === level);
  const counts = [
    ['ExecutingRequests', 'under way'],
    ['WaitingRequests', 'waiting'],
    ['RejectedRequests', 'rejected so far'],
  ].flatMap(([column = '', words]) => {
    const count = row?.[header.indexOf(column)];
    return count === undefined ? [] : [`${count} ${words}`];
  });
  const requests = counts.length === 0 ? '' : `: requests ${counts.join(', ')}`;
  return `the client has the priority level ${level}${requests}`;
}
