/// <reference types="node" preserve="true" />
// Everything that scenarios and other programs can import from holdfast (docs/library.md). Members marked as internal are not supported.
export * from './library.ts';
export { scenario } from './scenario/definition.ts';
export type { DeclaredFaults } from './scenario/declared-faults.ts';
export { leaderTakeoverMs, nodeGraceMs } from './timers.ts';
