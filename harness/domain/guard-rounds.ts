// The timing of the guard, the service on a host that stops keepalived when the host is unhealthy (fixtures/guard).

/** The guard stops keepalived after `fall` failed rounds in a row, and starts it again after `rise` good rounds in a row. */
export const GUARD_TIMING = { intervalS: 1, fall: 3, rise: 2 } as const;
