// After a failover, sends to the clients' endpoint the test requests that `holdfast lint` sends to each apiserver. The probes show only
// that some apiserver answers there, not that it works fully.
import type { Cluster } from '../cluster/cluster.ts';
import { Coverage } from '../cluster/inspection/coverage.ts';
import { extensionQuestions } from '../cluster/inspection/extensions.ts';
import {
  ask,
  kubeletQuestions,
  type Question,
  secretQuestion,
  tokenQuestion,
} from '../cluster/inspection/questions.ts';
import { type Damage, damageBy } from '../model/damage.ts';
import { listNodes } from '../kube/calls.ts';
import { clientOn, type KubeClient } from '../kube/client.ts';
import type { ProcessName } from '../domain/description.ts';
import { endpointPort, hasVipHolder, releaseOf } from '../domain/facts.ts';
import type { Answer } from '../domain/inspection.ts';
import { asError } from '../util/errors.ts';
import { filterAsync } from '../util/filter-async.ts';
import type { ExecuteOptions } from './context.ts';

const MOST_KUBELETS = 6;
const TIMEOUT_MS = 3_000;
/** The control request needs etcd. While it fails, the whole API is down, which the probes already measure. */
const CONTROL: Question = { kind: 'ready', about: '', path: '/api/v1/nodes?limit=1' };

/**
 * A node's kubelet is tested only if all these processes run there. kubelet on a control-plane node may use only the local apiserver, which
 * may use only the local etcd member.
 */
const OF_NODE = ['kubelet', 'containerd', 'kube-apiserver', 'etcd'] as const;

export interface Questionnaire {
  readonly questions: readonly Question[];
  /** Explanations for the requests that could not be prepared. */
  readonly notes: readonly string[];
}

/**
 * Returns the test requests that at least one apiserver answers correctly before any fault.
 * @param forMs how long the tokens in the requests must stay valid
 */
export async function questionnaireOf(cluster: Cluster, forMs: number): Promise<Questionnaire> {
  const notes: string[] = [];
  const noted = (thrown: unknown): undefined =>
    void notes.push(`a token is not tried after the failover: ${asError(thrown).message}`);
  const found = await Promise.all([
    ...cluster.clients.map(
      async ({ host, client }) => (await tokenQuestion(host, client, forMs).catch(noted)) ?? [],
    ),
    listNodes(cluster).then((nodes) => kubeletQuestions(nodes, MOST_KUBELETS)),
    extensionQuestions(cluster, new Coverage()),
    secretQuestion(cluster).then((question) => question ?? []),
  ]);
  const all = found.flat();
  let open: readonly Question[] = all;
  for (const { client } of cluster.clients)
    open = await filterAsync(open, async (one) => (await ask(client, one)).outcome !== 'ok');
  return { questions: all.filter((one) => !open.includes(one)), notes };
}

export class Survivor {
  readonly #options: ExecuteOptions;
  readonly #cluster: Cluster;
  readonly #questions: readonly Question[];
  /** The faults and serving hosts at the time of the last test, as a key that prevents repeating the same test. */
  #asked = '';

  constructor(options: ExecuteOptions, cluster: Cluster, questions: readonly Question[]) {
    this.#questions = questions;
    this.#options = options;
    this.#cluster = cluster;
  }

  /** Sends the test requests and records the responses. Does nothing unless another host has taken over since the last call. */
  async ask(): Promise<void> {
    const { measuring, recorder, clock } = this.#options;
    const { topology, masters } = this.#cluster;
    const faults = [...measuring.live.faults.values()].filter(({ injectedMs }) => injectedMs !== undefined);
    const damage = damageBy(...faults);
    const left = masters
      .map(({ name }) => name)
      .filter((name) => this.#works(damage, name, ['kube-apiserver']));
    const holders = measuring.live.vipHolders.filter((name) => left.includes(name));
    const isBalanced = !hasVipHolder(topology) || topology.cluster.balancer !== undefined;
    const hosts = isBalanced ? left : holders;
    const hasMoved = isBalanced
      ? left.length < masters.length
      : faults.some(({ holder }) => holder !== undefined && !holders.includes(holder));
    const state = [...measuring.live.faults.keys(), ...hosts].join();
    if (!hasMoved || hosts.length === 0 || state === this.#asked) return;
    this.#asked = state;
    const questions = this.#questions.filter(({ nodes = [] }) =>
      nodes.every(
        (node) => this.#works(damage, node, OF_NODE) && hosts.every((host) => damage.linked(host, node)),
      ),
    );
    const fromMs = clock.now();
    // There is one round per host, because a load balancer sends each new connection to one of the hosts.
    const rounds = await Promise.all(hosts.map(() => this.#round(questions)));
    recorder.append({ type: 'survivor.asked', fromMs, atMs: clock.now(), hosts, answers: rounds.flat() });
  }

  #works(damage: Damage, host: string, programs: readonly ProcessName[]): boolean {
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
  async #round(questions: readonly Question[]): Promise<readonly Answer[]> {
    const { topology, credentials, testbed } = this.#cluster;
    const endpoint = { address: topology.vip.address, port: endpointPort(topology) };
    const serverName = topology.cluster.endpointName ?? releaseOf(topology).serverName;
    const client = clientOn(endpoint, credentials, {
      from: testbed.observer,
      serverName,
      timeoutMs: TIMEOUT_MS,
      sockets: 1,
    });
    const isUp = async (): Promise<boolean> => (await ask(client, CONTROL)).outcome === 'ok';
    const answers: Answer[] = [];
    try {
      if (!(await isUp())) return answers;
      for (const question of questions) {
        let answer = await ask(client, question);
        if (answer.outcome !== 'ok') {
          if (await isKubeletWithoutApi(client, question, answer)) continue;
          if (!(await isUp())) break;
          answer = await ask(client, question);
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
  question: Question,
  { outcome, detail = '' }: Answer,
): Promise<boolean> {
  if (question.kind !== 'kubelet') return false;
  if (outcome !== 'silent') return detail.includes('Authorization error');
  const answer = await client.requestOnce('GET', `${question.path}-of-holdfast`).catch(() => undefined);
  return answer?.status === 404;
}
