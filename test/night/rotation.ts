// Chooses the parts of one night: the core, and one share of the rest.
import { tasksOfShard } from '../../harness/run/shards/shards.ts';
import type { NightPart } from './parts.ts';

/** After this many consecutive seeds, every part has had its turn. */
export const NIGHTS = 28;

const DAY_MS = 86_400_000;

/** Days since 1970 in UTC, so that the shards of a night agree, and the next night has the next seed. */
export function seedOfDate(date: Date): number {
  return Math.floor(date.getTime() / DAY_MS);
}

/** From 1 to NIGHTS. */
export function turnOf(seed: number): number {
  return (seed % NIGHTS) + 1;
}

/** @returns them in their order */
export function partsOfNight(parts: readonly NightPart[], seed: number): readonly NightPart[] {
  const rotating = parts.filter(({ when }) => when === undefined);
  const share = tasksOfShard(rotating, ({ minutes }) => minutes, { current: turnOf(seed), total: NIGHTS });
  return parts.filter((part) => part.when === 'every night' || share.includes(part));
}
