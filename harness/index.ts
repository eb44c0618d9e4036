/// <reference types="node" preserve="true" />
// Everything that scenarios and other programs can import from holdfast. All of it is supported (docs/library.md), except what is marked
// as internal, and the types that are reached only through that. The option stripInternal must stay off, so that older programs still compile.
export * from './library.ts';
export { scenario } from './scenario/definition.ts';
export type { DeclaredFaults } from './scenario/declared-faults.ts';
export { leaderTakeoverMs, nodeGraceMs } from './timers.ts';
export * from './internal.ts';
