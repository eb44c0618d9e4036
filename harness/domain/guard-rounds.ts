// Timing of the on-host guard (fixtures/guard).

/** fall: failed rounds in a row before it stops keepalived. rise: good rounds in a row before it starts it again. */
export const GUARD_ROUNDS = { intervalS: 1, fall: 3, rise: 2 } as const;
