// This fault starts a client that lists all objects again and again, like an agent that was deployed without a cache. API Priority and
// Fairness should keep its requests from delaying other clients (kubernetes.io, "API Priority and Fairness").
//
// The client impersonates a service account, because administrators can be exempt from Priority and Fairness. `kubectl proxy` forwards the
// requests over one connection. The client slows down while its host has no idle CPU time, because the hosts of a lab share their cores.
import { hostsWithRole } from '../../domain/description.ts';
import { kubectlOf, releaseOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { type FaultCall, type FaultPlan, firstReason, impaired, onEachTarget } from '../fault.ts';
import { checkHog, startHog, stopHog } from '../machine/resources.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently } from '../undo/own-undo.ts';
import { createObject, deleteObject, kubectl, whyNoObjects } from './api-objects.ts';

/** The service account that the client impersonates. The account does not have to exist: the API needs only its name. */
const ACCOUNT = { namespace: 'default', name: 'holdfast-flood' };
const VIEW = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' };
/** The API paths that the client lists. The ClusterRole `view` allows all of them. */
const LISTS = [
  ...['pods', 'configmaps', 'events', 'services', 'endpoints', 'serviceaccounts'].map(
    (one) => `api/v1/${one}`,
  ),
  ...['deployments', 'replicasets'].map((one) => `apis/apps/v1/${one}`),
];
/** The number of loops that send list requests in parallel. */
const AT_ONCE = 10;
const ANSWER_S = 10;
/** While the CPU is less idle than this percentage, each loop sends its requests in only one of every `ROUNDS_PER_SEND_IF_BUSY` rounds. */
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
    // The priority level is checked second, because the client needs some time to start.
    ...(await onEachTarget(checkPriority)(call)),
  ],

  remains: checkHog,
});

function folderOf(id: string): string {
  return `/run/holdfast-${id}`;
}

/**
 * Returns the client's shell script. Each loop writes two counts to a file: the answered requests, and the rounds in which the CPU was
 * busy.
 */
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

/** Returns a curl command that requests `path` through `kubectl proxy`. Callers may append options. */
function listing(id: string, path: string): string {
  return `curl -s -A ${USER_AGENT} -m ${ANSWER_S} --unix-socket ${socketOf(id)} 'http://localhost/${path}'`;
}

async function checkAnswers({ testbed, id, params }: FaultCall, target: string): Promise<Evidence> {
  const sum = `cat ${folderOf(id)}/*.count 2> /dev/null | awk '{ answered += $1; waited += $2 } END { print answered + 0, waited + 0 }'`;
  // The measurement lasts one extra round, because each loop sleeps before it sends its first requests.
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

/** Reports the client's priority level in the API, and how many requests of that level are executing, are waiting or were rejected. */
async function checkPriority({ testbed, topology, id }: FaultCall, target: string): Promise<Evidence> {
  const script = `uid=$(${listing(id, LISTS[0] ?? '')} -D - -o /dev/null | tr -d '\\r' | sed -n 's/^X-Kubernetes-Pf-Prioritylevel-Uid: //Ip')
[ -n "$uid" ] || exit 0
${kubectl(topology)} get prioritylevelconfigurations -o "jsonpath={.items[?(@.metadata.uid==\\"$uid\\")].metadata.name}"
echo
${kubectl(topology)} get --raw /debug/api_priority_and_fairness/dump_priority_levels || true`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 30_000 });
  return { witness: 'priority and fairness', holds: true, detail: priorityInWords(stdout) };
}

/**
 * @param text the name of the client's priority level on the first line, followed by the apiserver's comma-separated table of all levels
 */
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
