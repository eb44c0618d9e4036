// What the journal stores about the user's application, and about the user's own checks.

/** What a program has printed, or what the API has reported. Secrets are masked. */
export interface QuotedOutput {
  readonly title: string;
  readonly text: string;
}

/** One log line of a pod. Its time is converted to run time. */
export interface ApplicationLogLine {
  readonly atMs: number;
  readonly host: string;
  /** Such as "shop/db-0". */
  readonly pod: string;
  readonly container: string;
  readonly text: string;
  /** How many lines with this message the container logged within 10 s. The field is absent for a single line. */
  readonly times?: number | undefined;
}

/** The application is not ready, although the rest of the cluster is steady. */
export interface UnreadyApplication {
  /** Pods such as "shop/db-0", and workloads that lack pods. */
  readonly parts: readonly { readonly name: string; readonly reason: string }[];
  /** The events and the last log lines of the first parts. */
  readonly output: readonly QuotedOutput[];
  /** The earlier scenario from which the application has not recovered. */
  readonly since?: string | undefined;
}

/** A command that the scenario names as a check has ended. */
export interface CommandChecked {
  readonly type: 'command.checked';
  readonly fromMs: number;
  readonly atMs: number;
  readonly name: string;
  readonly when: 'before' | 'after';
  /** How the command failed, such as "exit code 1". The field is absent if the check passed. */
  readonly failure?: string | undefined;
  /** The end of the command's output. */
  readonly text: string;
}
