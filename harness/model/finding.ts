// What `holdfast lint` finds.

/** mistake: does not work as intended. weakness: works until something fails. note: for information. */
export type Severity = 'mistake' | 'weakness' | 'note';

export interface LintFinding {
  /** Stable, so that findings can be ignored by id: etcd-tolerates-nothing, check-ignores-errors … */
  readonly id: string;
  readonly severity: Severity;
  /** A path in the topology, a host, or file:line. */
  readonly where: string;
  readonly what: string;
  readonly consequence: string;
  readonly remedy: string;
  /** What holdfast asked or read on a running cluster. */
  readonly proof?: string;
  /** Public reports of clusters that failed for this reason. */
  readonly seenIn?: readonly string[];
}

/** Something wrong in a running cluster that shows only after a failure. */
export interface Defect extends LintFinding {
  readonly proof: string;
  /** Absent: no single failure is known to bring it out. */
  readonly shows?: Trigger | undefined;
}

export interface Trigger {
  /** One of the hosts takes over, is lost, or boots. */
  readonly when: 'takeover' | 'loss' | 'boot';
  readonly hosts: readonly string[];
  /** It is enough that this program takes over there, is lost, or restarts. */
  readonly program?: string | undefined;
}
