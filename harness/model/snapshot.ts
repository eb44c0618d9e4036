// The state of a control plane at one moment, as the cluster itself reports it. Plain JSON, without secrets.

export interface Snapshot {
  /** All members that etcd lists, whether or not the topology has their hosts. */
  readonly etcd: Section<readonly EtcdMember[]>;
  /** One for each control-plane node. */
  readonly apiservers: Section<readonly Apiserver[]>;
  /** The hosts between which the address of the API moves. Empty if a load balancer or routers have that address. */
  readonly holders: Section<readonly Holder[]>;
}

/** Why something could not be read. It counts as neither working nor broken. */
export interface Unread {
  readonly unread: string;
}

export type Section<T> = T | Unread;

/** The texts are clauses without a subject, such as "does not answer". */
export type Health = 'healthy' | { readonly broken: string } | Unread;

export interface EtcdMember {
  /** Decimal, as etcd's JSON gateway writes it. */
  readonly id: string;
  /** Its peer URL if it has never started, because etcd has no name for it until then. */
  readonly name: string;
  /** Absent if it runs on a host that is not in the topology. */
  readonly host?: string;
  /** A learner has no vote. */
  readonly isVoter: boolean;
  readonly health: Health;
  /** IDs of healthy members whose peer port it cannot connect to. Absent: not tried, as from a host that is not in the topology. */
  readonly unreached?: readonly string[];
}

export interface Apiserver {
  readonly host: string;
  readonly health: Health;
}

export interface Holder {
  readonly host: string;
  /** It has the address now. */
  readonly holds: boolean;
  /** It takes part in the election. A broken candidate can win it, and then fail its clients. */
  readonly isCandidate: boolean;
  /** keepalived's, with the weights of its checks. Absent: any candidate can win. */
  readonly priority?: number;
  readonly health: Health;
}

export function isUnread(value: object | string): value is Unread {
  return typeof value === 'object' && 'unread' in value;
}

/** For a cluster that does not answer at all. */
export function unreadSnapshot(unread: string): Snapshot {
  return { etcd: { unread }, apiservers: { unread }, holders: { unread } };
}

/** "cp-c does not answer"; undefined if it is healthy. */
export function problemOf(name: string, health: Health): string | undefined {
  if (health === 'healthy') return undefined;
  return isUnread(health) ? `${name} was not checked (${health.unread})` : `${name} ${health.broken}`;
}
