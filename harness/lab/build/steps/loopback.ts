// The steps of a lab in which each node reaches the API through a balancer on its own loopback interface.
import { posix } from 'node:path';
import { userStaticPodOf } from '../../../config/lab-files/host-files.ts';
import {
  CONFIG_PATH_BY_PROGRAM,
  userApiBalancerOn,
  userBalancerTexts,
} from '../../../config/lab-files/programs.ts';
import {
  type BalancerProgram,
  type Description,
  type HostPlan,
  hostsWithRole,
} from '../../../domain/description.ts';
import { endpointBalancerHosts, hasLoopbackEndpoint } from '../../../domain/endpoint.ts';
import { balancerProgramOf, endpointPort, endpointUrl } from '../../../domain/facts.ts';
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import { UsageError } from '../../../util/errors.ts';
import { waitFor } from '../../../util/wait.ts';
import { firstMasterPlan, type LabStepContext } from '../context.ts';

const ARCHIVE_PATH = '/run/holdfast-balancer.tar';

/** Each script gets the main file as $1. Most builds of nginx have the stream module built in, but Debian's must load it. */
const START_SCRIPT_BY_PROGRAM: Readonly<Record<BalancerProgram, string>> = {
  haproxy: 'mkdir -p /run/haproxy; haproxy -c -f "$1"; set -- haproxy -f "$1"',
  nginx: `module='load_module modules/ngx_stream_module.so;'
nginx -t -q -c "$1" 2> /dev/null && module=
nginx -t -q -c "$1" -g "$module"; set -- nginx -c "$1" -g "$module"`,
};

/**
 * Starts a copy of a node's balancer on the observer. No other machine can reach a node's loopback, and the measured clients must not be
 * lost with one node.
 * @throws UsageError if the balancer does not start there
 */
export async function startObserverBalancer({ lab, topology, signal }: LabStepContext): Promise<void> {
  const program = balancerProgramOf(topology) ?? 'haproxy';
  const node = nodeToCopy(topology);
  const paths = userBalancerTexts(topology, node, program).map(({ path }) => path);
  const usual = CONFIG_PATH_BY_PROGRAM[program];
  const main = (userStaticPodOf(topology, node.name, program) && paths[0]) ?? usual;
  const source = lab.host(node.name);
  await source.run(['tar', '-chPf', ARCHIVE_PATH, '--ignore-failed-read', posix.dirname(usual), ...paths], {
    signal,
  });
  await lab.observer.upload(ARCHIVE_PATH, await source.download(ARCHIVE_PATH), { mode: 0o600 });
  await source.run(['rm', ARCHIVE_PATH], { signal });
  const script = `tar -xPf ${ARCHIVE_PATH}
cat >> /etc/hosts
for user in $(sed -n 's/^[[:space:]]*user[[:space:]]\\+\\([[:alnum:]_-]\\+\\).*/\\1/p' "$1"); do
  id "$user" > /dev/null 2>&1 || useradd --system --user-group "$user"
done
${START_SCRIPT_BY_PROGRAM[program]}
setsid --fork "$@" < /dev/null > /var/log/balancer.log 2>&1`;
  const stdin = Object.entries(node.names ?? {})
    .map(([name, address]) => `${address} ${name}\n`)
    .join('');
  const options = { stdin, signal, acceptExitCodes: ANY_EXIT_CODE };
  const { exitCode, stderr } = await lab.observer.run(['sh', '-euc', script, 'sh', main], options);
  if (exitCode === 0) return;
  throw new UsageError(
    `${topology.observer.name}: the copy of ${program} from ${node.name} does not start:\n${stderr.trim()}`,
    {
      hint: `clients are measured through this copy; it gets only ${posix.dirname(usual)} and the configuration files, so keep what they need there`,
    },
  );
}

/** A worker is preferred, because the balancer of a control-plane node may favour its own apiserver. */
function nodeToCopy(topology: Description): HostPlan {
  const nodes = endpointBalancerHosts(topology);
  const configured = nodes.filter((node) => userApiBalancerOn(topology, node));
  const candidates = configured.length > 0 ? configured : nodes;
  return (
    candidates.find(({ roles }) => !roles.includes('master')) ?? candidates[0] ?? firstMasterPlan(topology)
  );
}

const JOIN_RELAY_UNIT = 'holdfast-join-relay';
const JOIN_RELAY_PORT = 16_999;
const CURL_CONNECTION_REFUSED = 7;

/**
 * Runs kubeadm join on a host. The join needs the endpoint before kubelet can start a static pod that serves it, so a relay to the first
 * apiserver stands in meanwhile. The relay has its own port, which leaves the endpoint's port free for that pod.
 */
export async function withEndpointForJoin(
  { topology, signal }: LabStepContext,
  host: Host,
  join: () => Promise<unknown>,
): Promise<void> {
  const request = ['curl', '-sSk', '-m', '2', '-o', '/dev/null', `${endpointUrl(topology)}/readyz`];
  const isRefused = async (): Promise<boolean> =>
    (await host.run(request, { signal, acceptExitCodes: ANY_EXIT_CODE })).exitCode ===
    CURL_CONNECTION_REFUSED;
  if (!hasLoopbackEndpoint(topology) || !(await isRefused())) {
    await join();
    return;
  }
  requireOwnBalancer(topology, host.name);
  const { address } = topology.vip;
  const rule = `OUTPUT -d ${address} -p tcp --dport ${endpointPort(topology)} -j REDIRECT --to-ports ${JOIN_RELAY_PORT}`;
  const start = `systemd-run --quiet --collect --unit ${JOIN_RELAY_UNIT} socat TCP-LISTEN:${JOIN_RELAY_PORT},bind=127.0.0.1,fork,reuseaddr TCP:${firstMasterPlan(topology).address}:${topology.cluster.apiPort}
iptables -w -t nat -I ${rule}`;
  await host.run(['sh', '-euc', start], { signal });
  try {
    await join();
  } finally {
    // Stopping the relay also closes kubelet's connection, which would otherwise stay with the first apiserver.
    const stop = `iptables -w -t nat -D ${rule}; systemctl stop ${JOIN_RELAY_UNIT}`;
    await host.run(['sh', '-euc', stop], { timeoutMs: 20_000 });
  }
  await waitFor(
    `the API at ${endpointUrl(topology)} on ${host.name}`,
    { timeoutMs: 60_000, signal },
    async () => ({
      done: await host.run(request, { signal }),
    }),
  );
}

/** An apiserver connects to itself through the loopback, so no relay can stand in on its port. */
function requireOwnBalancer(topology: Description, name: string): void {
  const master = hostsWithRole(topology, 'master').find((one) => one.name === name);
  if (!master || !topology.userFiles || userApiBalancerOn(topology, master)) return;
  throw new UsageError(
    `${name}: kubeadm join needs a balancer at ${endpointUrl(topology)}, but this node has none`,
    {
      hint: "run the balancer on the control-plane nodes too, on another port than the apiservers'",
    },
  );
}
