// Prepares the snapshot of a running cluster for the rules that find hidden defects. Whatever is down is left out, because its failures are
// only symptoms.
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { downHosts } from '../../domain/down-hosts.ts';
import type {
  Answer,
  ApiUser,
  AskedApiserver,
  HostFact,
  InspectedHost,
  NetworkPath,
  NodeFacts,
  ProgramFacts,
  TiedWorkload,
} from '../../domain/inspection.ts';
import { ifRead, isBroken, type Snapshot } from '../../domain/snapshot.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import type { FaultEffect } from '../../record/events.ts';
import { quorumIfHealthy } from '../../model/impact.ts';
import type { Quorum } from '../../model/quorum.ts';

export interface Inspected {
  /** The URL that clients use for the API. */
  readonly endpoint: string;
  /** The host that holds the VIP now. Undefined unless exactly one host holds it. */
  readonly holder: string | undefined;
  readonly apiservers: readonly AskedApiserver[];
  readonly etcdHosts: readonly string[];
  /** Predicts etcd's quorum under this effect if all members are otherwise healthy. Returns undefined if the snapshot has no design. */
  readonly quorumUnder: (effect: FaultEffect) => Quorum | undefined;
  readonly programs: readonly ProgramFacts[];
  readonly users: readonly ApiUser[];
  readonly tied: readonly TiedWorkload[];
  readonly dnsNodes: readonly string[];
  readonly nodes: readonly NodeFacts[];
  /** This field and the following fields are empty or absent without access to the hosts. */
  readonly hosts: readonly InspectedHost[];
  readonly paths: readonly NetworkPath[];
  readonly topology?: Description;
  readonly instances?: readonly VrrpInstance[] | undefined;
}

export function inspectedIn(snapshot: Snapshot): Inspected {
  const { design, endpoint = '', access } = snapshot;
  const down = downHosts(snapshot);
  const isUp = ({ host }: { readonly host: string }): boolean => !down.includes(host);
  const [holder, rival] = (ifRead(snapshot.holders) ?? []).filter(({ holds }) => holds);
  const { users = [], tied = [] } = ifRead(snapshot.clients) ?? {};
  const withoutMember = (ifRead(snapshot.etcd) ?? []).flatMap(({ host, health }) =>
    isBroken(health) ? (host ?? []) : [],
  );
  const withoutApiserver = (ifRead(snapshot.apiservers) ?? []).flatMap(({ host, health }) =>
    isBroken(health) ? host : [],
  );
  const isOfDeadApiserver = (host: string, [kind, , , reason = '']: HostFact): boolean =>
    kind === 'login' && withoutApiserver.includes(host) && reason.endsWith('refuses the connection');
  const hasTarget = ({ kind, to }: NetworkPath): boolean =>
    !down.includes(to) && !(kind.startsWith('etcd-') && withoutMember.includes(to));
  const withoutPod = (ifRead(snapshot.webhooks)?.required ?? []).filter(
    ({ readyOn }) => readyOn?.length === 0,
  );
  const hasBackend = ({ kind, about }: Answer): boolean =>
    kind !== 'webhook' || withoutPod.every(({ name }) => name !== about);
  return {
    endpoint,
    holder: rival ? undefined : holder?.host,
    apiservers: (ifRead(snapshot.answers) ?? []).map((one) => ({
      ...one,
      answers: isUp(one) ? one.answers.filter(hasBackend) : [],
    })),
    etcdHosts: design ? hostsWithRole(design, 'etcd').map(({ name }) => name) : [],
    quorumUnder: (effect) => design && quorumIfHealthy({ ...snapshot, design }, [effect]),
    programs: (ifRead(snapshot.programs) ?? []).filter(isUp),
    users,
    tied,
    dnsNodes: (ifRead(snapshot.dns) ?? []).flatMap(({ node, isReady }) => (isReady ? (node ?? []) : [])),
    nodes: ifRead(snapshot.nodes) ?? [],
    hosts: (ifRead(snapshot.hosts) ?? []).map((one) => ({
      ...one,
      facts: one.facts.filter((fact) => !isOfDeadApiserver(one.host, fact)),
    })),
    paths: (ifRead(snapshot.paths) ?? []).filter(hasTarget),
    ...(access === 'hosts' && design && { topology: design, instances: ifRead(snapshot.vrrp) }),
  };
}

/** Returns all host facts of one kind, each as the host's name followed by the fact's fields. */
export function factsOf(
  { hosts }: Inspected,
  wanted: string,
): readonly (readonly [host: string, ...fields: string[]])[] {
  return hosts.flatMap(({ host, facts }) =>
    facts.filter(([kind]) => kind === wanted).map(([, ...fields]) => [host, ...fields] as const),
  );
}
