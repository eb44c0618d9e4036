// The journal event with the results of keepalived's and HAProxy's own health checks, as their logs have them.

/**
 * - up: keepalived counts the script as successful, or HAProxy uses the server
 * - failing: the script has returned an error, but not yet `fall` times in a row
 * - down: keepalived counts the script as failed, or HAProxy does not use the server
 * - cannot-start: the kernel refuses to start the script, which keepalived counts as a success
 * - disabled: keepalived does not run the script
 * - unknown: the program does not run, or its log does not reach back to this time
 */
export const HEALTH_CHECK_STATES = ['up', 'failing', 'down', 'cannot-start', 'disabled', 'unknown'] as const;
export type HealthCheckState = (typeof HEALTH_CHECK_STATES)[number];

export interface HealthCheckChange {
  readonly atMs: number;
  readonly state: HealthCheckState;
  /** The program's log line, with secrets masked. */
  readonly text?: string | undefined;
}

export interface HealthCheckHistory {
  /** The host on which the program runs. */
  readonly host: string;
  readonly program: 'keepalived' | 'haproxy';
  /** The name of the vrrp_script, or HAProxy's "backend/server". */
  readonly name: string;
  /** The host that a server of HAProxy leads to, if it is known. */
  readonly server?: string | undefined;
  /** The state at the start of the scenario, followed by its changes. */
  readonly changes: readonly HealthCheckChange[];
}

/** This event is written at the end of a scenario. Older journals lack it. */
export interface HealthChecksRead {
  readonly type: 'health-checks.read';
  readonly atMs: number;
  readonly histories: readonly HealthCheckHistory[];
}
