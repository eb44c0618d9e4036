// The few settings that decide availability in the files of kubeadm, k3s, RKE2 and Talos, and in a script that starts etcd.
import type { DistributionName } from './description.ts';

/** Each key is absent if the file does not set it, or sets it to a placeholder. */
export interface InstallerFile {
  readonly file: string;
  /** "kubeadm", "RKE2 or k3s" */
  readonly program: string;
  readonly distribution?: DistributionName | undefined;
  /** false also if the file does not show it. */
  readonly isControlPlane: boolean;
  /** It creates a new cluster instead of joining one. */
  readonly startsCluster?: boolean | undefined;
  /** Where nodes and clients reach the API for good; `address` is absent if the file should have this setting, and lacks it. */
  readonly endpoint?: { readonly key: string; readonly address?: string | undefined } | undefined;
  /** Where a new node finds the cluster, once. */
  readonly joinAddress?: string | undefined;
  /** The addresses of this host. */
  readonly ownAddresses: readonly string[];
  /** The address that the apiserver publishes as its own; `isForAll`: every control-plane node gets this value. */
  readonly advertised?:
    { readonly key: string; readonly address: string; readonly isForAll: boolean } | undefined;
  /** An address that the distribution itself moves between the hosts. */
  readonly vip?: string | undefined;
  readonly apiPort?: number | undefined;
  /** Further names in the apiserver's certificate, if the distribution does not add the endpoint by itself. */
  readonly certifiedNames?: readonly string[] | undefined;
  /** The members of an etcd that does not grow with the control plane. */
  readonly etcdMembers?: number | undefined;
  readonly electionMs?: number | undefined;
  /** Programs for which it turns leader election off. */
  readonly withoutElection?: readonly string[];
  /** Settings that all control-plane nodes must share, by their keys. */
  readonly shared?: Readonly<Record<string, string>> | undefined;
  /** Keys that decide availability, but whose values are placeholders. */
  readonly placeholders: readonly string[];
}
