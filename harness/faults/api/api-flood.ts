// This fault starts a client that lists all objects again and again, like an agent that was deployed without a cache. API Priority and
// Fairness should keep its requests from delaying other clients (kubernetes.io, "API Priority and Fairness").
//
// The client impersonates a service account, because administrators can be exempt from Priority and Fairness. `kubectl proxy` forwards the
// requests over one connection. The client slows down while its host has no idle CPU time, because the hosts of a lab share their cores.
import { hostsWithRole } from '../../domain/description.ts';
import { kubectlCommandOf, releaseFactsOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import {
  type FaultCall,
  type FaultPlan,
  firstUnavailableReason,
  impairedEffect,
  checkEachTarget,
} from '../fault.ts';
import { checkHogIsRunning, startHogScript, stopHogScript } from '../machine/resources.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps } from '../undo/undo-script.ts';
import {
  createObjectScript,
  deleteObjectScript,
  kubectlWithTimeout,
  whyCannotManageObjects,
} from './api-objects.ts';

/** The service account that the client impersonates. The account does not have to exist: the API needs only its name. */
const FLOOD_SERVICE_ACCOUNT = { namespace: 'default', name: 'holdfast-flood' };
const VIEW_ROLE_REF = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' };
/** The API paths that the client lists. The ClusterRole `view` allows all of them. */
const LIST_PATHS = [
  ...['pods', 'configmaps', 'events', 'services', 'endpoints', 'serviceaccounts'].map(
    (one) => `api/v1/${one}`,
  ),
  ...['deployments', 'replicasets'].map((one) => `apis/apps/v1/${one}`),
];
/** The number of loops that send list requests in parallel. */
const PARALLEL_LOOPS = 10;
const REQUEST_TIMEOUT_S = 10;
/** While the CPU is less idle than this percentage, each loop sends its requests in only one of every `ROUNDS_PER_SEND_IF_BUSY` rounds. */
const MIN_IDLE_PERCENT = 10;
const ROUNDS_PER_SEND_IF_BUSY = 5;
const RATE_MEASUREMENT_S = 4;

export const apiFlood = defineHostFault({
  name: 'api-flood',
  summary: 'Floods the API with requests that list all objects, like a client without a cache.',
  parameters: {
    perS: { summary: 'maximum number of list requests per second', default: 50, min: 1, max: 1000 },
  },
  effect: ({ topology, params }) => {
    if (releaseFactsOf(topology).isFair) return {};
    const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
    return impairedEffect(masters, `a client sends up to ${String(params['perS'])} lists per second`);
  },
  unavailable: firstUnavailableReason((call, target) =>
    whyCannotManageObjects(call, target, 'binding', 'curl'),
  ),
  scripts: (plan) =>
    plan.targets.map((host) => {
      const folder = floodFolder(plan.id);
      return {
        host,
        inject: `mkdir -p ${folder}
cat > ${folder}/flood.sh <<'FLOOD'
${floodScript(plan)}
FLOOD
${createObjectScript(plan, host, { kind: 'binding', roleRef: VIEW_ROLE_REF, subjects: [{ kind: 'ServiceAccount', ...FLOOD_SERVICE_ACCOUNT }] })}
${startHogScript(plan.id, `sh ${folder}/flood.sh`)}`,
        undo: independentSteps(
          `${stopHogScript(plan.id)}\nrm -rf ${folder}`,
          deleteObjectScript(plan, host, 'binding'),
        ),
      };
    }),
  evidence: async (call) => [
    ...(await checkEachTarget(checkListRate)(call)),
    // The priority level is checked second, because the client needs some time to start.
    ...(await checkEachTarget(checkPriorityLevel)(call)),
  ],

  remains: checkHogIsRunning,
});

function floodFolder(id: string): string {
  return `/run/holdfast-${id}`;
}

/**
 * Returns the client's shell script. Each loop writes two counts to a file: the answered requests, and the rounds in which the CPU was
 * busy.
 */
function floodScript({ topology, params, id }: FaultPlan & { readonly id: string }): string {
  const folder = floodFolder(id);
  const roundS = (PARALLEL_LOOPS * LIST_PATHS.length) / Number(params['perS']);
  return `rm -f ${proxySocketPath(id)}
${kubectlCommandOf(topology)} --as ${serviceAccountUsername()} proxy --unix-socket=${proxySocketPath(id)} &
list() {
  answered=0 waited=0 idle=0 all=0
  while :; do
    sleep ${roundS.toFixed(3)}
    read -r cpu user nice system free io irq soft stolen rest < /proc/stat
    spare=$((nice + free + io - idle)) passed=$((user + nice + system + free + io + irq + soft + stolen - all))
    idle=$((idle + spare)) all=$((all + passed))
    busy=$((100 * spare < ${MIN_IDLE_PERCENT} * passed))
    waited=$((waited + busy))
    if [ $busy = 0 ] || [ $(((waited + $1) % ${ROUNDS_PER_SEND_IF_BUSY})) = 0 ]; then
      got=$(${curlListCommand(id, `{${LIST_PATHS.join(',')}}`)} -w '%{http_code}\\n' -o /dev/null | grep -c '^200$')
      answered=$((answered + got))
    fi
    echo "$answered $waited" > ${folder}/$1.count
  done
}
for one in $(seq ${PARALLEL_LOOPS}); do list $one & sleep ${(roundS / PARALLEL_LOOPS).toFixed(3)}; done
wait`;
}

function proxySocketPath(id: string): string {
  return `${floodFolder(id)}/api.sock`;
}

function serviceAccountUsername(): string {
  return `system:serviceaccount:${FLOOD_SERVICE_ACCOUNT.namespace}:${FLOOD_SERVICE_ACCOUNT.name}`;
}

/** Returns a curl command that requests `path` through `kubectl proxy`. Callers may append options. */
function curlListCommand(id: string, path: string): string {
  return `curl -s -A ${USER_AGENT} -m ${REQUEST_TIMEOUT_S} --unix-socket ${proxySocketPath(id)} 'http://localhost/${path}'`;
}

async function checkListRate({ testbed, id, params }: FaultCall, target: string): Promise<Evidence> {
  const sum = `cat ${floodFolder(id)}/*.count 2> /dev/null | awk '{ answered += $1; waited += $2 } END { print answered + 0, waited + 0 }'`;
  // The measurement lasts one extra round, because each loop sleeps before it sends its first requests.
  const pauseS = RATE_MEASUREMENT_S + (PARALLEL_LOOPS * LIST_PATHS.length) / Number(params['perS']);
  const script = `sleep 1; ${sum}; date +%s.%N; sleep ${pauseS.toFixed(1)}; ${sum}; date +%s.%N`;
  const timeoutMs = 20_000 + 1_000 * pauseS;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs });
  const [answered0 = NaN, , fromS = NaN, answered1 = NaN, waited = NaN, toS = NaN] = stdout
    .trim()
    .split(/\s+/)
    .map(Number);
  const perS = Math.round((answered1 - answered0) / (toS - fromS));
  const cpuNote = waited > 0 ? '; it sends fewer, because its host has no free CPU time' : '';
  return {
    witness: `client on ${target}`,
    holds: answered1 > answered0,
    detail: `${perS} lists per second are answered, of at most ${String(params['perS'])}${cpuNote}`,
  };
}

/** Reports the client's priority level in the API, and how many requests of that level are executing, are waiting or were rejected. */
async function checkPriorityLevel({ testbed, topology, id }: FaultCall, target: string): Promise<Evidence> {
  const script = `uid=$(${curlListCommand(id, LIST_PATHS[0] ?? '')} -D - -o /dev/null | tr -d '\\r' | sed -n 's/^X-Kubernetes-Pf-Prioritylevel-Uid: //Ip')
[ -n "$uid" ] || exit 0
${kubectlWithTimeout(topology)} get prioritylevelconfigurations -o "jsonpath={.items[?(@.metadata.uid==\\"$uid\\")].metadata.name}"
echo
${kubectlWithTimeout(topology)} get --raw /debug/api_priority_and_fairness/dump_priority_levels || true`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 30_000 });
  return { witness: 'priority and fairness', holds: true, detail: describePriorityLevel(stdout) };
}

/**
 * @param text the name of the client's priority level on the first line, followed by the apiserver's comma-separated table of all levels
 */
export function describePriorityLevel(text: string): string {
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
