// Queries the health and leader of etcd members. With plain HTTP the observer sends the requests. Otherwise each host
// queries its own member, so that certificate and key do not leave the host.
import { ANY_EXIT_CODE, type Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { KubeCredentials } from '../../kube/client.ts';
import { parseEtcdGatewayResponse, type EtcdGatewayResponse } from '../../kube/etcd.ts';
import { type Description, type HostPlan, hostsWithRole } from '../../domain/description.ts';
import {
  etcdCurlCommand,
  etcdEndpoint,
  REQUIRE_CURL_SCRIPT,
  remoteEtcdCurlCommand,
} from '../../domain/etcd-shell.ts';
import { etcdMetricsUrl } from '../../domain/facts.ts';
import { CommandError } from '../../util/errors.ts';
import { filterAsync } from '../../util/filter-async.ts';

const COMMAND_TIMEOUT_MS = 10_000;
const CURL_TIMEOUT_S = 3;
/** The shell's exit code for "command not found". */
const EXIT_COMMAND_NOT_FOUND = 127;
const HEALTHY_RESPONSE_PATTERN = /"health"\s*:\s*"?true/;

function mustQueryEtcdOnHosts(topology: Description): boolean {
  return topology.cluster.etcd.tls !== undefined || topology.cluster.etcd.httpUrl !== undefined;
}

/** Returns the endpoints of the healthy members. etcd's health check includes committing a proposal. */
export async function healthyEtcdEndpoints(testbed: Testbed): Promise<readonly string[]> {
  const { topology } = testbed.descriptor;
  const healthy = await filterAsync(hostsWithRole(topology, 'etcd'), async (plan) => {
    const { name } = plan;
    const health = `${etcdCurlCommand(topology, name, 'health', CURL_TIMEOUT_S)} -f`;
    const answer = await (mustQueryEtcdOnHosts(topology)
      ? runCurlScriptOnHost(
          testbed.host(name),
          `${health} || curl -fsS -m ${CURL_TIMEOUT_S} ${etcdMetricsUrl(topology)}/health || true`,
        )
      : curlFromObserver(testbed, ['-fsS', '-m', '3', `${etcdEndpoint(topology, plan)}/health`]));
    return HEALTHY_RESPONSE_PATTERN.test(answer) || isHealthyFromControlPlane(testbed, plan);
  });
  return healthy.map((plan) => etcdEndpoint(topology, plan));
}

/** Checks a member's health from a control-plane node, because a host without an apiserver may lack an etcd client certificate. */
async function isHealthyFromControlPlane(testbed: Testbed, member: HostPlan): Promise<boolean> {
  const { topology } = testbed.descriptor;
  const [master] = hostsWithRole(topology, 'master');
  const health = remoteEtcdCurlCommand(topology, member.name, 'health');
  if (!topology.cluster.etcd.tls || member.roles.includes('master') || !master || health === undefined)
    return false;
  return HEALTHY_RESPONSE_PATTERN.test(
    await runCurlScriptOnHost(testbed.host(master.name), `${health} -f || true`),
  );
}

/** Returns the host whose member first reports itself as the leader, if any. A member that hangs does not delay the answer. */
export async function findEtcdLeader(testbed: Testbed): Promise<string | undefined> {
  const { topology } = testbed.descriptor;
  const answers = hostsWithRole(topology, 'etcd').map(async (plan) => {
    const path = 'v3/maintenance/status';
    const status = `${etcdCurlCommand(topology, plan.name, path, CURL_TIMEOUT_S)} -f -d '{}'`;
    const metric = `curl -fsS -m ${CURL_TIMEOUT_S} ${etcdMetricsUrl(topology)}/metrics | grep '^etcd_server_is_leader ' || true`;
    const answer = await (mustQueryEtcdOnHosts(topology)
      ? runCurlScriptOnHost(testbed.host(plan.name), `${status} || ${metric}`)
      : curlFromObserver(testbed, ['-s', '-m', '2', '-d', '{}', `${etcdEndpoint(topology, plan)}/${path}`]));
    const { header, leader: id }: EtcdGatewayResponse & { readonly leader?: string } =
      parseEtcdGatewayResponse(answer);
    const isLeader = id !== undefined && id === header?.member_id;
    return isLeader || /^etcd_server_is_leader 1$/m.test(answer) ? plan.name : undefined;
  });
  const afterAll = Promise.all(answers).then((names) => names.find((name) => name !== undefined));
  return Promise.race([afterAll, ...answers.map(async (answer) => (await answer) ?? afterAll)]);
}

/** Reads etcd client credentials from a member's host. Returns undefined if etcd does not use TLS or no host provides the files. */
export async function readEtcdCredentials(testbed: Testbed): Promise<KubeCredentials | undefined> {
  const { topology } = testbed.descriptor;
  const tls = topology.cluster.etcd.tls;
  if (!tls) return undefined;
  const hosts = hostsWithRole(topology, 'etcd').map(({ name }) => testbed.host(name));
  return Promise.any(
    hosts.map(async (host) => {
      const files = await Promise.all([tls.ca, tls.cert, tls.key].map((path) => host.download(path)));
      const [caPem = '', certPem = '', keyPem = ''] = files.map(String);
      return { caPem, certPem, keyPem };
    }),
  ).catch(() => undefined);
}

/** Returns the members whose client port the observer cannot connect to, for example because of a firewall. */
export async function findUnreachableEtcdMembers(testbed: Testbed): Promise<readonly string[]> {
  const { topology } = testbed.descriptor;
  const unreachable = await filterAsync(hostsWithRole(topology, 'etcd'), async (plan) => {
    // Only the connection matters; a TLS error means that the member is reachable.
    const argv = ['curl', '-sk', '-o', '/dev/null', '-m', '2', `${etcdEndpoint(topology, plan)}/version`];
    const options = { acceptExitCodes: ANY_EXIT_CODE, timeoutMs: COMMAND_TIMEOUT_MS };
    return [7, 28].includes((await testbed.observer.run(argv, options)).exitCode);
  });
  return unreachable.map(({ name }) => name);
}

/**
 * Returns '' if the member does not respond within curl's timeout. The command has no short timeout of its own, because on a busy machine
 * curl can be slow to start.
 */
async function curlFromObserver({ observer }: Testbed, words: readonly string[]): Promise<string> {
  const options = { acceptExitCodes: [0, 7, 22, 28, 52, 56] };
  return (await observer.run(['curl', ...words], options)).stdout;
}

/** Returns '' if the host or its etcd member does not respond. */
async function runCurlScriptOnHost(host: Host, script: string): Promise<string> {
  try {
    const { stdout } = await host.run(['sh', '-c', `${REQUIRE_CURL_SCRIPT}\n${script}`], {
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
    return stdout;
  } catch (thrown) {
    // A missing curl must not be mistaken for an unresponsive member.
    if (thrown instanceof CommandError && thrown.failure.exitCode === EXIT_COMMAND_NOT_FOUND) throw thrown;
    return '';
  }
}
