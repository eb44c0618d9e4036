// After a failover, sends to the clients' endpoint the test requests that `holdfast lint` sends to each apiserver. The probes show only
// that some apiserver answers there, not that it works fully.
import type { Cluster } from '../cluster/cluster.ts';
import { InspectionCoverage } from '../cluster/inspection/coverage.ts';
import { extensionChecks } from '../cluster/inspection/extensions.ts';
import {
  runApiserverCheck,
  kubeletProxyChecks,
  type ApiserverCheck,
  secretCheckIfSupported,
  createTokenCheck,
} from '../cluster/inspection/apiserver-checks.ts';
import { type ClusterDamage, damageFromFaults } from '../model/damage.ts';
import { listNodes } from '../kube/calls.ts';
import { createApiserverClient, type KubeClient } from '../kube/client.ts';
import type { ProcessName } from '../domain/description.ts';
import { endpointPort, hasVipHolder, releaseFactsOf } from '../domain/facts.ts';
import type { ApiserverTestResult } from '../domain/inspection.ts';
import { asError } from '../util/errors.ts';
import { filterAsync } from '../util/filter-async.ts';
import type { ExecuteScenarioOptions } from './context.ts';

const MAX_TESTED_KUBELETS = 6;
const REQUEST_TIMEOUT_MS = 3_000;
/** The control request needs etcd. While it fails, the whole API is down, which the probes already measure. */
const CONTROL_REQUEST: ApiserverCheck = { kind: 'ready', about: '', path: '/api/v1/nodes?limit=1' };

/**
 * A node's kubelet is tested only if all these processes run there. kubelet on a control-plane node may use only the local apiserver, which
 * may use only the local etcd member.
 */
const PROCESSES_KUBELET_NEEDS = ['kubelet', 'containerd', 'kube-apiserver', 'etcd'] as const;

export interface FailoverRequests {
  readonly questions: readonly ApiserverCheck[];
  /** Explanations for the requests that could not be prepared. */
  readonly notes: readonly string[];
}

/**
 * Returns the test requests that at least one apiserver answers correctly before any fault.
 * @param forMs how long the tokens in the requests must stay valid
 */
export async function prepareFailoverRequests(cluster: Cluster, forMs: number): Promise<FailoverRequests> {
  const notes: string[] = [];
  const noted = (thrown: unknown): undefined =>
    void notes.push(`a token is not tried after the failover: ${asError(thrown).message}`);
  const found = await Promise.all([
    ...cluster.clients.map(
      async ({ host, client }) => (await createTokenCheck(host, client, forMs).catch(noted)) ?? [],
    ),
    listNodes(cluster).then((nodes) => kubeletProxyChecks(nodes, MAX_TESTED_KUBELETS)),
    extensionChecks(cluster, new InspectionCoverage()),
    secretCheckIfSupported(cluster).then((question) => question ?? []),
  ]);
  const all = found.flat();
  let open: readonly ApiserverCheck[] = all;
  for (const { client } of cluster.clients)
    open = await filterAsync(open, async (one) => (await runApiserverCheck(client, one)).outcome !== 'ok');
  return { questions: all.filter((one) => !open.includes(one)), notes };
}

export class FailoverTester {
  readonly #options: ExecuteScenarioOptions;
  readonly #cluster: Cluster;
  readonly #questions: readonly ApiserverCheck[];
  /** The faults and serving hosts at the time of the last test, as a key that prevents repeating the same test. */
  #lastTestedState = '';

  constructor(options: ExecuteScenarioOptions, cluster: Cluster, questions: readonly ApiserverCheck[]) {
    this.#questions = questions;
    this.#options = options;
    this.#cluster = cluster;
  }

  /** Sends the test requests and records the responses. Does nothing unless another host has taken over since the last call. */
  async ask(): Promise<void> {
    const { measuring, recorder, clock } = this.#options;
    const { topology, masters } = this.#cluster;
    const faults = [...measuring.live.faults.values()].filter(({ injectedMs }) => injectedMs !== undefined);
    const damage = damageFromFaults(...faults);
    const left = masters
      .map(({ name }) => name)
      .filter((name) => this.#isHostWorking(damage, name, ['kube-apiserver']));
    const holders = measuring.live.vipHolders.filter((name) => left.includes(name));
    const isBalanced = !hasVipHolder(topology) || topology.cluster.balancer !== undefined;
    const hosts = isBalanced ? left : holders;
    const hasMoved = isBalanced
      ? left.length < masters.length
      : faults.some(({ holder }) => holder !== undefined && !holders.includes(holder));
    const state = [...measuring.live.faults.keys(), ...hosts].join();
    if (!hasMoved || hosts.length === 0 || state === this.#lastTestedState) return;
    this.#lastTestedState = state;
    const questions = this.#questions.filter(({ nodes = [] }) =>
      nodes.every(
        (node) =>
          this.#isHostWorking(damage, node, PROCESSES_KUBELET_NEEDS) &&
          hosts.every((host) => damage.linked(host, node)),
      ),
    );
    const fromMs = clock.now();
    // There is one round per host, because a load balancer sends each new connection to one of the hosts.
    const rounds = await Promise.all(hosts.map(() => this.#sendRequestRound(questions)));
    recorder.append({ type: 'survivor.asked', fromMs, atMs: clock.now(), hosts, answers: rounds.flat() });
  }

  #isHostWorking(damage: ClusterDamage, host: string, programs: readonly ProcessName[]): boolean {
    const { observer } = this.#cluster.topology;

    return (
      programs.every((one) => damage.runsProcess(host, one)) &&
      damage.linked(host, observer.name) &&
      damage.impairment(host) === undefined
    );
  }

  /**
   * A failed request counts only if it fails again between two successful control requests. A timeout ends the round, to keep the fault
   * short.
   */
  async #sendRequestRound(questions: readonly ApiserverCheck[]): Promise<readonly ApiserverTestResult[]> {
    const { topology, credentials, testbed } = this.#cluster;
    const endpoint = { address: topology.vip.address, port: endpointPort(topology) };
    const serverName = topology.cluster.endpointName ?? releaseFactsOf(topology).serverName;
    const client = createApiserverClient(endpoint, credentials, {
      from: testbed.observer,
      serverName,
      timeoutMs: REQUEST_TIMEOUT_MS,
      sockets: 1,
    });
    const isUp = async (): Promise<boolean> =>
      (await runApiserverCheck(client, CONTROL_REQUEST)).outcome === 'ok';
    const answers: ApiserverTestResult[] = [];
    try {
      if (!(await isUp())) return answers;
      for (const question of questions) {
        let answer = await runApiserverCheck(client, question);
        if (answer.outcome !== 'ok') {
          if (await isKubeletWithoutApi(client, question, answer)) continue;
          if (!(await isUp())) break;
          answer = await runApiserverCheck(client, question);
          if (!(await isUp())) break;
        }
        // A timeout is recorded only for requests that the apiserver forwards to another node. Other requests may hang just because etcd is
        // recovering.
        if (answer.outcome !== 'silent' || question.nodes) answers.push(answer);
        if (answer.outcome === 'silent') break;
      }
      return answers;
    } finally {
      client.close();
    }
  }
}

/**
 * kubelet authorizes each request through the API, and may keep a dead API connection for half a minute after a failover. The surviving
 * apiserver is not to blame for that. A request for a nonexistent path needs no authorization, so it shows whether the apiserver can reach
 * kubelet.
 */
async function isKubeletWithoutApi(
  client: KubeClient,
  question: ApiserverCheck,
  { outcome, detail = '' }: ApiserverTestResult,
): Promise<boolean> {
  if (question.kind !== 'kubelet') return false;
  if (outcome !== 'silent') return detail.includes('Authorization error');
  const answer = await client.requestOnce('GET', `${question.path}-of-holdfast`).catch(() => undefined);
  return answer?.status === 404;
}
