// What the rules for hidden defects are given.
import type {
  ApiUser,
  AskedApiserver,
  InspectedHost,
  NetworkPath,
  ProgramFacts,
  TiedWorkload,
} from '../../model/inspection.ts';
import type { Description } from '../../model/description.ts';
import type { LostFlag } from '../../model/kubeadm-flags.ts';
import type { VrrpInstance } from '../../model/vrrp.ts';

export interface Inspected {
  /** The URL that clients use. */
  readonly endpoint: string;
  /** The host that alone serves it now, if there is one. */
  readonly holder: string | undefined;
  readonly apiservers: readonly AskedApiserver[];
  readonly etcdHosts: readonly string[];
  readonly programs: readonly ProgramFacts[];
  /** Absent unless kubeadm writes the manifests. */
  readonly lostFlags?: readonly LostFlag[] | undefined;
  readonly users: readonly ApiUser[];
  readonly tied: readonly TiedWorkload[];
  readonly dnsNodes: readonly string[];
  readonly nodes: readonly {
    readonly name: string;
    readonly podNetwork?: string | undefined;
    readonly zone: string | undefined;
    readonly addresses: readonly string[];
  }[];
  /** Like the following, empty or absent without access to the hosts. */
  readonly hosts: readonly InspectedHost[];
  readonly paths: readonly NetworkPath[];
  readonly topology?: Description;
  readonly instances?: readonly VrrpInstance[] | undefined;
}

const MOST_NAMES = 4;

/** "a, b and c"; each once, and of many only the first. */
export function named(all: readonly string[]): string {
  const names = [...new Set(all)];
  const shown =
    names.length > MOST_NAMES
      ? [...names.slice(0, MOST_NAMES - 1), `${names.length - MOST_NAMES + 1} more`]
      : names;
  return new Intl.ListFormat('en-GB').format(shown);
}

/** The fields of the facts of one kind, after the name of their host. */
export function factsOf(
  { hosts }: Inspected,
  wanted: string,
): readonly (readonly [host: string, ...fields: string[]])[] {
  return hosts.flatMap(({ host, facts }) =>
    facts.filter(([kind]) => kind === wanted).map(([, ...fields]) => [host, ...fields] as const),
  );
}
