// After a failover, asks through the clients' address what `holdfast lint` asks of each apiserver. The probes only show that something
// answers there.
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
/** It needs etcd. While it fails, the API is down, which the probes measure. */
const CONTROL: Question = { kind: 'ready', about: '', path: '/api/v1/nodes?limit=1' };

/** kubelet on a control-plane node may use only the apiserver there, and that only the member there. */
const OF_NODE = ['kubelet', 'containerd', 'kube-apiserver', 'etcd'] as const;

export interface Questionnaire {
  readonly questions: readonly Question[];
  /** Why some are missing. */
  readonly notes: readonly string[];
}

/** The questions that some apiserver answers without any fault. @param forMs how long tokens have to be valid */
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
  /** The faults and holders when it was last asked. */
  #asked = '';

  constructor(options: ExecuteOptions, cluster: Cluster, questions: readonly Question[]) {
    this.#questions = questions;
    this.#options = options;
    this.#cluster = cluster;
  }

  /** Does nothing unless another host has taken over since the last time. */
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
    // A balancer leads each connection to one of them.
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

  /** A failure counts if it repeats between two answers to the control question. Silence ends the round, to keep the fault short. */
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
        // Only these are passed on to another host. Other requests hang while etcd recovers.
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
 * kubelet asks the API whether a request is allowed, and may keep a dead connection for half a minute after a failover. That is not the fault of
 * the survivor. A path that does not exist needs no permission, and shows whether the survivor reaches it.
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
