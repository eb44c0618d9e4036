// The flags of Node.js for those of holdfast's processes that mostly wait.

/**
 * Optimizing their code, and collecting garbage in parallel, would cost more CPU time than it saves. A large young generation (in MiB) saves
 * collections, because most objects live for only one request. Its size is fixed, because growth would look like a memory leak.
 */
export const LIGHT_NODE_FLAGS = [
  '--no-opt',
  '--single-threaded-gc',
  '--min-semi-space-size=16',
  '--max-semi-space-size=16',
] as const;
