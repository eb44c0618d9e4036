// The few settings that decide availability in the files of kubeadm, k3s, RKE2 and Talos, and in a script that starts etcd.
import type { DistributionName } from './description.ts';

/** An argument that every control-plane node gets, although its value fits only one node. */
export interface NodeSpecificArg {
  /** The place of the argument, such as "etcd.local.extraArgs". */
  readonly key: string;
  readonly flag: string;
  readonly value: string;
}

/** A key is absent if the file does not set the value, or sets it to a placeholder. */
export interface InstallerFile {
  readonly file: string;
  /** The program that reads this file, such as "kubeadm" or "RKE2 or k3s". */
  readonly program: string;
  readonly distribution?: DistributionName | undefined;
  /** Whether the file configures a control-plane node. It is false if the file does not show the node's role. */
  readonly isControlPlane: boolean;
  /** Whether the file creates a new cluster instead of joining an existing one. */
  readonly startsCluster?: boolean | undefined;
  /** The permanent address at which nodes and clients reach the API. `address` is absent if the file should set it but does not. */
  readonly endpoint?:
    | { readonly key: string; readonly address?: string | undefined; readonly port?: number | undefined }
    | undefined;
  /** The address that a new node uses once, to join the cluster. */
  readonly joinAddress?: string | undefined;
  /** The addresses of this host. */
  readonly ownAddresses: readonly string[];
  /** The address that the apiserver advertises as its own. `isForAll` is true if every control-plane node gets the same value. */
  readonly advertised?:
    { readonly key: string; readonly address: string; readonly isForAll: boolean } | undefined;
  /** An address that the distribution itself moves between the hosts. */
  readonly vip?: string | undefined;
  readonly apiPort?: number | undefined;
  /** Extra names in the apiserver's certificate. Set only if the distribution does not add the endpoint by itself. */
  readonly certifiedNames?: readonly string[] | undefined;
  /** The host of each etcd member, if the members are fixed rather than one for each control-plane node. */
  readonly etcdHosts?: readonly string[] | undefined;
  readonly nodeSpecificArgs?: readonly NodeSpecificArg[];
  readonly electionMs?: number | undefined;
  /** The programs for which the file turns leader election off. */
  readonly withoutElection?: readonly string[];
  /** The settings that must be the same on all control-plane nodes, by key. */
  readonly shared?: Readonly<Record<string, string>> | undefined;
  /** The keys that affect availability but have placeholders as values. */
  readonly placeholders: readonly string[];
}
