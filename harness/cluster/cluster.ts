// Queries the state of a running cluster (VIP holders, nodes, etcd, workload) without depending on the VIP.
import type * as k8s from '@kubernetes/client-node';
import type { Host } from '../hosts/host.ts';
import type { Testbed } from '../hosts/provider.ts';
import {
  callTypedApi,
  getObjectIfExists,
  listObjectsAtPath,
  listNodes,
  listPods,
  requestJson,
  ignoreHttpStatus,
} from '../kube/calls.ts';
import {
  type KubeApi,
  type KubeApiResponse,
  createApiserverClient,
  type KubeClient,
  type KubeCredentials,
} from '../kube/client.ts';
import { controlPlanePodsByReadiness, type PodsByReadiness } from '../domain/control-plane-pods.ts';
import { type Description, hostsWithRole } from '../domain/description.ts';
import {
  leaderElectionPath,
  endpointUrl,
  hasVrrp,
  healthNeedsClientCertificate,
  releaseFactsOf,
  distributionLayoutOf,
  tlsServerNameOf,
} from '../domain/facts.ts';
import { parseLeaderElection, lastHeartbeatMs, type LeaseLikeObject } from '../domain/heartbeats.ts';
import { LOGAPI_NODE_PORT } from '../domain/ports.ts';
import type { ReleaseFacts } from '../domain/release-facts.ts';
import type { PublicTopology } from '../domain/topology/public-topology.ts';
import type { VrrpInstance } from '../domain/vrrp.ts';
import { EnvironmentError } from '../util/errors.ts';
import { filterAsync } from '../util/filter-async.ts';
import { USER_AGENT } from '../util/user-agent.ts';
import { readCredentialsFromAnyHost } from './host-credentials.ts';
import { findEtcdLeader, healthyEtcdEndpoints } from './state/etcd-members.ts';
import { readApiserverFingerprints, readHostnames } from './state/host-identities.ts';
import type { HostStates } from './state/host-state.ts';
import { containerIds, isPodReady, hasReadyCondition } from './state/readiness.ts';
import { findVipHolders, vipHostsIn } from './state/vip.ts';
import { readKeepalivedFromHosts } from './survey/keepalived-reader.ts';

const REQUEST_TIMEOUT_MS = 3_000;
/**
 * A script that prints the addresses of the nodes on which a logapi request fails. Each request has its own connection, because kube-proxy
 * picks a pod per connection: with one of six backends dead, forty requests all succeed only once in 1500 times.
 */
const CHECK_LOGAPI_SCRIPT = `port=$1; shift
for node in "$@"; do
  url="http://$node:$port/api/log/greeting?[1-40]"
  curl -fsS -m 2 --fail-early -H 'Connection: close' "$url" > /dev/null || echo "$node"
done`;

export interface NodeStates {
  readonly ready: readonly string[];
  readonly notReady: readonly string[];
}

interface ControlPlanePods extends PodsByReadiness {
  readonly containers: readonly PodContainers[];
}

export interface PodContainers {
  readonly pod: string;
  readonly host: string;
  /** The IDs of the pod's containers, as reported in the pod's status. */
  readonly ids: readonly string[];
}

export interface Replicas {
  readonly wanted: number;
  readonly available: number;
}

/** @internal Scenarios can rely only on the member `topology`. */
export class Cluster {
  /** @internal */
  readonly testbed: Testbed;
  /**
   * An alias of `testbed`, used by scenario files and by the steps that build a lab.
   * @internal
   */
  readonly lab: Testbed;
  readonly topology: Description;
  /** @internal */
  readonly credentials: KubeCredentials;
  readonly #release: ReleaseFacts;
  /**
   * A direct client for each apiserver.
   * @internal
   */
  readonly clients: readonly { readonly host: string; readonly client: KubeClient }[];
  #hostnames: Readonly<Record<string, string>> | undefined;

  private constructor(testbed: Testbed, credentials: KubeCredentials) {
    this.testbed = testbed;
    this.lab = testbed;
    this.topology = testbed.descriptor.topology;
    this.credentials = credentials;
    this.#release = releaseFactsOf(this.topology);
    this.clients = this.masters.map((host) => ({
      host: host.name,
      client: this.#clientOf(host, { timeoutMs: REQUEST_TIMEOUT_MS }),
    }));
  }

  /** Connects to a running cluster. One reachable control-plane node is enough. */
  static async attach(testbed: Testbed): Promise<Cluster> {
    const masters = hostsWithRole(testbed.descriptor.topology, 'master').map((plan) =>
      testbed.host(plan.name),
    );
    return new Cluster(testbed, await readCredentialsFromAnyHost(masters));
  }

  get masters(): readonly Host[] {
    return hostsWithRole(this.topology, 'master').map((plan) => this.testbed.host(plan.name));
  }

  async vipHolders(signal?: AbortSignal): Promise<readonly string[]> {
    return findVipHolders(vipHostsIn(this.testbed), this.topology.vip.address, signal);
  }

  async nodeStates(): Promise<NodeStates> {
    const nodes = await this.#tryEachApiserver((api) => listNodes(api));
    const namesWhere = (ready: boolean): string[] =>
      nodes
        .filter(({ status }) => hasReadyCondition(status) === ready)
        .map(({ metadata }) => metadata?.name ?? '');
    return { ready: namesWhere(true), notReady: namesWhere(false) };
  }

  async controlPlanePods(): Promise<ControlPlanePods> {
    const { components } = this.topology.cluster;
    const namespaces = new Set(['kube-system', ...components.flatMap(({ namespace }) => namespace ?? [])]);
    // Pods are listed per control-plane node, because kube-system in a large cluster has several pods on every node.
    const lists = [...namespaces].flatMap((namespace) =>
      this.masters.map(async ({ name }) => {
        const found = await this.#tryEachApiserver((api) =>
          listPods(api, { namespace, fieldSelector: `spec.nodeName=${name}` }),
        );
        return found.map((pod) => ({
          pod: `${namespace}/${pod.metadata?.name ?? ''}`,
          host: name,
          ids: containerIds(pod),
          isReady: isPodReady(pod),
        }));
      }),
    );
    const containers = (await Promise.all(lists)).flat();
    const seen = new Map(containers.map((one) => [one.pod, one.isReady]));
    return { ...controlPlanePodsByReadiness(this.topology, seen), containers };
  }

  /** Returns the time of each node's last kubelet heartbeat, in milliseconds since 1970, by node name. */
  async heartbeatsMs(): Promise<ReadonlyMap<string, number>> {
    const renewed = await this.#tryEachApiserver((api) =>
      listObjectsAtPath<LeaseLikeObject>(api, this.#release.heartbeats),
    );
    return new Map(renewed.map((item) => [item.metadata?.name ?? '', lastHeartbeatMs(item)]));
  }

  /** Returns the workers whose NodePort fails at least one of several logapi requests from the observer. */
  async nodesWithoutLogapi(nodePort = LOGAPI_NODE_PORT): Promise<readonly string[]> {
    const nodes = hostsWithRole(this.topology, 'node');
    const argv = [
      'sh',
      '-c',
      CHECK_LOGAPI_SCRIPT,
      'sh',
      String(nodePort),
      ...nodes.map(({ address }) => address),
    ];
    const { stdout } = await this.testbed.observer.run(argv, { timeoutMs: 20_000 });
    return nodes.filter(({ address }) => stdout.split('\n').includes(address)).map(({ name }) => name);
  }

  /** Checks the API's readiness through the VIP, from the observer. Returns curl's error, or undefined if the API responds. */
  async vipError(): Promise<string | undefined> {
    const url = `${endpointUrl(this.topology)}${this.#release.readyPath}`;
    // If the endpoint requires authentication, HTTP 401 or 403 also proves that the API answers.
    const curlFlags = healthNeedsClientCertificate(this.topology) ? '-sSk' : '-fsSk';
    const { exitCode, stderr } = await this.testbed.observer.run(
      ['curl', curlFlags, '-m', '2', '-A', USER_AGENT, url],
      {
        acceptExitCodes: [0, 7, 22, 28, 35, 52, 56],
        timeoutMs: 10_000,
      },
    );
    return exitCode === 0 ? undefined : stderr.trim();
  }

  /** Returns the control-plane nodes whose apiserver is unreachable or not ready. */
  async mastersNotReady(): Promise<readonly string[]> {
    const unreadyClients = await filterAsync(this.clients, async ({ client }) => {
      const answer = await client.request('GET', this.#release.readyPath).catch(() => undefined);
      return answer?.status !== 200;
    });
    return unreadyClients.map(({ host }) => host);
  }

  async logapiReplicas(): Promise<Replicas> {
    const path = `${this.#release.workloads}/namespaces/default/deployments/logapi`;
    const logapi = await this.#findObject<k8s.V1Deployment>(path);
    return { wanted: logapi?.spec?.replicas ?? 0, available: logapi?.status?.availableReplicas ?? 0 };
  }

  /** Counts the replicas of the cluster DNS, whether it is a Deployment or a DaemonSet. Returns undefined if it is not deployed. */
  async dnsReplicas(): Promise<Replicas | undefined> {
    const listOf = <List>(kind: string): Promise<List | undefined> =>
      this.#findObject(
        `${this.#release.workloads}/namespaces/kube-system/${kind}?labelSelector=k8s-app%3Dkube-dns`,
      );
    const [deployments, daemonSets] = await Promise.all([
      listOf<k8s.V1DeploymentList>('deployments'),
      listOf<k8s.V1DaemonSetList>('daemonsets'),
    ]);
    const replicas = [
      ...(deployments?.items ?? []).map(({ spec, status }) => [spec?.replicas, status?.availableReplicas]),
      ...(daemonSets?.items ?? []).map(({ status }) => [
        status?.desiredNumberScheduled,
        status?.numberAvailable,
      ]),
    ];
    if (replicas.length === 0) return undefined;
    const sum = (index: 0 | 1): number => replicas.reduce((total, one) => total + (one[index] ?? 0), 0);
    // Ready pods are counted too: after a power cut, kubelet updates the status of the pods before a controller-manager becomes leader and
    // updates the replica counts.
    const pods = await this.#tryEachApiserver((api) =>
      listPods(api, { namespace: 'kube-system', labelSelector: 'k8s-app=kube-dns' }),
    );
    const ready = pods.length > 0 ? pods.filter(isPodReady).length : Infinity;
    return { wanted: sum(0), available: Math.min(sum(1), ready) };
  }

  /** Returns the endpoints of the healthy etcd members. */
  etcdHealthy(): Promise<readonly string[]> {
    return healthyEtcdEndpoints(this.testbed);
  }

  /** Returns the name of the host that runs the etcd leader, or undefined if there is no leader. */
  etcdLeader(): Promise<string | undefined> {
    return findEtcdLeader(this.testbed);
  }

  /** Returns the control-plane node that holds the given leader-election lease. */
  async leaseHolder(lease: string): Promise<string | undefined> {
    const found = await this.#findObject<LeaseLikeObject>(
      leaderElectionPath(this.#release, distributionLayoutOf(this.topology), lease),
    );
    if (!found) throw new EnvironmentError(`no lease ${lease}: its leader is unknown`);
    const { hostname } = parseLeaderElection(found);
    return hostname === undefined ? undefined : ((await this.hostsByHostname())[hostname] ?? hostname);
  }

  /** Deletes the leases of a stopped controller-manager and scheduler, so that the next leaders need not wait for the leases to expire. */
  async endLeadership(): Promise<void> {
    for (const lease of ['kube-controller-manager', 'kube-scheduler']) {
      await requestJson(this, 'DELETE', `${this.#release.elections}/${lease}`).catch(ignoreHttpStatus(404));
    }
  }

  /**
   * Maps the hostname of each control-plane node to its name in the topology. Leader election uses hostnames, which can differ from node
   * names (kubelet --hostname-override).
   */
  async hostsByHostname(): Promise<Readonly<Record<string, string>>> {
    if (this.#hostnames) return this.#hostnames;
    const hostnames = await readHostnames(this.masters);
    // Only a complete result is cached, because an unreachable host may respond next time.
    if (Object.keys(hostnames).length === this.masters.length) this.#hostnames = hostnames;
    return hostnames;
  }

  /**
   * Maps the SHA-256 fingerprint of each apiserver's certificate (lower-case hex without colons) to its host. Returns undefined if
   * apiservers share a certificate, or if a certificate cannot be read.
   */
  async apiserverFingerprints(): Promise<Readonly<Record<string, string>> | undefined> {
    return readApiserverFingerprints(this.masters, this.topology, this.#release.certificate);
  }

  /** Returns the cluster IP of a Service, or undefined if the Service does not exist. */
  async serviceAddress(namespace: string, name: string): Promise<string | undefined> {
    const service = await this.#tryEachApiserver((api) =>
      callTypedApi(api, ({ core }) => core.readNamespacedService({ namespace, name })).catch(
        ignoreHttpStatus(404),
      ),
    );
    return service?.spec?.clusterIP;
  }

  /** Sends a request to the first apiserver that answers. */
  async request(
    method: string,
    path: string,
    body?: object,
  ): Promise<KubeApiResponse & { readonly host: string }> {
    return this.#tryEachApiserver(async (client, host) => ({
      ...(await client.request(method, path, body)),
      host,
    }));
  }

  /**
   * An API client for one-off requests. If no apiserver responds within the short timeout that suits polling, the request is retried on all
   * apiservers with the default timeout.
   */
  get patient(): KubeApi {
    return {
      request: (...asked) =>
        this.request(...asked).catch((thrown: unknown) => {
          const clients = this.masters.map((host) => this.#clientOf(host));
          return Promise.any(
            clients.map((client) => client.request(...asked).finally(() => client.close())),
          ).catch(() => {
            throw thrown;
          });
        }),
    };
  }

  /**
   * Reads the VRRP instances of the VIP from the current keepalived.conf of each host that can hold it. The list is empty without keepalived.
   * @param hosts recent host states, whose copies of keepalived.conf are used instead of reading the files again
   */
  async vrrpInstances(hosts?: HostStates): Promise<readonly VrrpInstance[]> {
    if (!hasVrrp(this.topology)) return [];
    const known = (host: string): string | undefined => hosts?.get(host)?.keepalivedConf;
    return (await readKeepalivedFromHosts(vipHostsIn(this.testbed), this.topology, known)).vrrp;
  }

  close(): void {
    for (const { client } of this.clients) client.close();
  }

  /**
   * The client connects directly to the apiserver, because the VIP is under test. It tunnels through the observer, because this machine
   * cannot reach a lab's network.
   */
  #clientOf({ address }: Host, limit?: { readonly timeoutMs: number }): KubeClient {
    const connectionOptions = {
      from: this.testbed.observer,
      serverName: tlsServerNameOf(this.topology),
      ...limit,
    };
    return createApiserverClient(
      { address, port: this.topology.cluster.apiPort },
      this.credentials,
      connectionOptions,
    );
  }

  #findObject<T>(path: string): Promise<T | undefined> {
    return this.#tryEachApiserver((client) => getObjectIfExists<T>(client, path));
  }

  /** Sends a request to one apiserver after another until it succeeds. */
  async #tryEachApiserver<T>(question: (client: KubeClient, host: string) => Promise<T>): Promise<T> {
    const errors: unknown[] = [];
    for (const { client, host } of this.clients) {
      try {
        return await question(client, host);
      } catch (error) {
        errors.push(error);
      }
    }
    throw new AggregateError(errors, 'no apiserver answered');
  }
}

interface WithTopology {
  readonly topology: PublicTopology;
}

/** The type of the cluster object that scenarios receive. */
export type PublicCluster = Cluster &
  WithTopology &
  Readonly<Record<'lab' | 'testbed', { readonly descriptor: WithTopology }>>;

/** The cast is safe: a cluster with hosts is a lab or an attached cluster, and the descriptors of both contain the whole topology. */
export function asPublicCluster(cluster: Cluster): PublicCluster {
  return cluster as PublicCluster;
}
