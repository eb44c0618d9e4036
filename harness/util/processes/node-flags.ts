// The flags of Node.js for holdfast's own processes.

/**
 * A large young generation (in MiB) saves garbage collections, because most objects live for only one request. Its size is fixed, because
 * growth would look like a memory leak.
 */
export const YOUNG_GENERATION_FLAGS = ['--min-semi-space-size=16', '--max-semi-space-size=16'] as const;

/** In a process that mostly waits, optimizing the code and collecting garbage in parallel cost more CPU time than they save. */
export const LIGHT_NODE_FLAGS = ['--no-opt', '--single-threaded-gc', ...YOUNG_GENERATION_FLAGS] as const;

/** The buffers that a relay has passed on are freed only when the young generation is collected, so that must happen often. */
export const RELAY_NODE_FLAGS = ['--single-threaded-gc', '--max-semi-space-size=1'] as const;
