// The user's own installer in a lab: the key `provision` of a topology.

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
  readonly commands: readonly ProvisionCommand[];
  /** A digest of the topology, and of all files that the commands get. */
  readonly digest: string;
  /** Set once the commands have run, so that the topology describes what they left on the hosts. */
  readonly outcome?: {
    readonly hasLeftCluster: boolean;
    /** One sentence for each thing that the lab did in place of what the commands asked for. */
    readonly standIns: readonly string[];
  };
}

/** Whether the user's commands have yet to run, so that the programs and their configuration are unknown. */
export function awaitsProvision({ provision }: { readonly provision?: ProvisionPlan | undefined }): boolean {
  return provision !== undefined && !provision.outcome;
}

/** The parts of a design that holdfast can add where the user's files or commands have none. */
export const SUPPLIES = ['cluster', 'keepalived', 'balancer', 'endpoint'] as const;
export type Supply = (typeof SUPPLIES)[number];
