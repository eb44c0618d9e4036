// The user's own installer in a lab: the key `provision` of a topology.

/** The distributions that commands can install on a Linux with systemd. */
export const INSTALLABLE_DISTRIBUTIONS = ['kubeadm', 'kubespray', 'k0s', 'k3s', 'RKE2', 'MicroK8s'] as const;

export interface ProvisionCommand {
  readonly run: string;
  /** The hosts on which the command runs as root, one after another. Without them, it runs on the control machine. */
  readonly hosts?: readonly string[];
  /** The names of the variables that the command gets from holdfast's environment. Their values are never recorded. */
  readonly variables: readonly string[];
  /** Files and folders that the copy of the repository lacks, as the topology names them. */
  readonly paths: readonly string[];
  readonly timeoutMs?: number;
}

export interface ProvisionPlan {
  /** The absolute path of the folder of which the lab gets a copy. */
  readonly folder: string;
  /** The name of the topology's file in that folder. Earlier versions did not record it. */
  readonly file?: string;
  readonly commands: readonly ProvisionCommand[];
  /** A digest of the topology, and of the files that the commands get. It leaves out the content of those under `with`. */
  readonly digest: string;
  /** What the topology leaves to be found on the hosts. Until the commands have run, the plan has placeholders for it. */
  readonly open?: { readonly vip: boolean; readonly rolesOf: readonly string[] };
  /** What else the topology says about the result of the commands. */
  readonly expected?: {
    readonly endpoint?: string | undefined;
    readonly distribution?: (typeof INSTALLABLE_DISTRIBUTIONS)[number] | undefined;
  };
  /** Set once the commands have run, so that the topology describes what they left on the hosts. */
  readonly outcome?: ProvisionOutcome;
}

export interface ProvisionOutcome {
  readonly hasLeftCluster: boolean;
  /** The parts that holdfast has added to the cluster of the commands. */
  readonly added: readonly Supply[];
  /** What holdfast had to change or could not try, each as a phrase that completes "Not tested: …". */
  readonly untested: readonly string[];
  /** When the disks were saved, if the lab has booted from those of an earlier build. */
  readonly savedAt?: string;
}

/** Whether the user's commands have yet to run, so that the programs and their configuration are unknown. */
export function awaitsProvision({ provision }: { readonly provision?: ProvisionPlan | undefined }): boolean {
  return provision !== undefined && !provision.outcome;
}

/** Whether the plan still has placeholders for the roles or the VIP. */
export function awaitsLayout(lab: { readonly provision?: ProvisionPlan | undefined }): boolean {
  return awaitsProvision(lab) && lab.provision?.open !== undefined;
}

/** The parts of a design that holdfast can add where the user's files or commands have none. */
export const SUPPLIES = ['cluster', 'keepalived', 'balancer', 'endpoint', 'pod-network', 'dns'] as const;
export type Supply = (typeof SUPPLIES)[number];
