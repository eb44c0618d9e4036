// Prepares the snapshot of a running cluster for the rules that find hidden defects. Whatever is down is left out, because its failures are
// only symptoms.
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { downHosts } from '../../domain/down-hosts.ts';
import type {
  ApiserverTestResult,
  ApiClientConfig,
  TestedApiserver,
  HostFact,
  InspectedHost,
  NetworkPath,
  NodeFacts,
  ProgramFacts,
  SingleNodeWorkload,
} from '../../domain/inspection.ts';
import { valueIfRead, isBroken, type Snapshot } from '../../domain/snapshot.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import type { FaultEffect } from '../../record/events.ts';
import { quorumIfOtherwiseHealthy } from '../../model/impact.ts';
import type { EtcdQuorumState } from '../../model/quorum.ts';

export interface InspectedCluster {
  /** The URL that clients use for the API. */
  readonly endpoint: string;
  /** The host that holds the VIP now. Undefined unless exactly one host holds it. */
  readonly holder: string | undefined;
  readonly apiservers: readonly TestedApiserver[];
  readonly etcdHosts: readonly string[];
  /** Predicts etcd's quorum under this effect if all members are otherwise healthy. Returns undefined if the snapshot has no design. */
  readonly quorumUnder: (effect: FaultEffect) => EtcdQuorumState | undefined;
  readonly programs: readonly ProgramFacts[];
  readonly users: readonly ApiClientConfig[];
  readonly tied: readonly SingleNodeWorkload[];
  readonly dnsNodes: readonly string[];
  readonly nodes: readonly NodeFacts[];
  /** This field and the following fields are empty or absent without access to the hosts. */
  readonly hosts: readonly InspectedHost[];
  readonly paths: readonly NetworkPath[];
  readonly topology?: Description;
  readonly instances?: readonly VrrpInstance[] | undefined;
}

export function inspectedClusterOf(snapshot: Snapshot): InspectedCluster {
  const { design, endpoint = '', access } = snapshot;
  const down = downHosts(snapshot);
  const isUp = ({ host }: { readonly host: string }): boolean => !down.includes(host);
  const [holder, rival] = (valueIfRead(snapshot.holders) ?? []).filter(({ holds }) => holds);
  const { users = [], tied = [] } = valueIfRead(snapshot.clients) ?? {};
  const withoutMember = (valueIfRead(snapshot.etcd) ?? []).flatMap(({ host, health }) =>
    isBroken(health) ? (host ?? []) : [],
  );
  const withoutApiserver = (valueIfRead(snapshot.apiservers) ?? []).flatMap(({ host, health }) =>
    isBroken(health) ? host : [],
  );
  const isOfDeadApiserver = (host: string, [kind, , , , cause]: HostFact): boolean =>
    kind === 'login' && withoutApiserver.includes(host) && cause === 'connection-refused';
  const hasTarget = ({ kind, to }: NetworkPath): boolean =>
    !down.includes(to) && !(kind.startsWith('etcd-') && withoutMember.includes(to));
  const withoutPod = (valueIfRead(snapshot.webhooks)?.required ?? []).filter(
    ({ readyOn }) => readyOn?.length === 0,
  );
  const hasBackend = ({ kind, about }: ApiserverTestResult): boolean =>
    kind !== 'webhook' || withoutPod.every(({ name }) => name !== about);
  return {
    endpoint,
    holder: rival ? undefined : holder?.host,
    apiservers: (valueIfRead(snapshot.answers) ?? []).map((one) => ({
      ...one,
      answers: isUp(one) ? one.answers.filter(hasBackend) : [],
    })),
    etcdHosts: design ? hostsWithRole(design, 'etcd').map(({ name }) => name) : [],
    quorumUnder: (effect) => design && quorumIfOtherwiseHealthy({ ...snapshot, design }, [effect]),
    programs: (valueIfRead(snapshot.programs) ?? []).filter(isUp),
    users,
    tied,
    dnsNodes: (valueIfRead(snapshot.dns) ?? []).flatMap(({ node, isReady }) => (isReady ? (node ?? []) : [])),
    nodes: valueIfRead(snapshot.nodes) ?? [],
    hosts: (valueIfRead(snapshot.hosts) ?? []).map((one) => ({
      ...one,
      facts: one.facts.filter((fact) => !isOfDeadApiserver(one.host, fact)),
    })),
    paths: (valueIfRead(snapshot.paths) ?? []).filter(hasTarget),
    ...(access === 'hosts' && design && { topology: design, instances: valueIfRead(snapshot.vrrp) }),
  };
}

/** Returns all host facts of one kind, each as the host's name followed by the fact's fields. */
export function hostFactsOfKind(
  { hosts }: InspectedCluster,
  wantedKind: string,
): readonly (readonly [host: string, ...fields: string[]])[] {
  return hosts.flatMap(({ host, facts }) =>
    facts.filter(([kind]) => kind === wantedKind).map(([, ...fields]) => [host, ...fields] as const),
  );
}
