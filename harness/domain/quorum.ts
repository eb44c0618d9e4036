// etcd's quorum arithmetic. https://etcd.io/docs/v3.4/faq/ ("Why an odd number of cluster members?")
import { pluralize } from '../util/text.ts';

/** Returns the size of a majority. `members` includes the members that are down. */
export function quorumOf(members: number): number {
  return Math.floor(members / 2) + 1;
}

/** How many members can fail without losing quorum. */
export function toleratedFailures(members: number): number {
  return Math.max(0, members - quorumOf(members));
}

/** Returns the smallest number of members that keeps its quorum after this many failures. */
export function minMembersToTolerate(failures: number): number {
  return 2 * failures + 1;
}

/** Describes what is wrong with an etcd of this size. Returns undefined for an odd size of at least 3, and for 0 members. */
export function describeEtcdSizeWeakness(members: number): string | undefined {
  const tolerated = toleratedFailures(members);
  const isEven = members % 2 === 0;
  if (members === 0 || (tolerated > 0 && !isEven)) return undefined;
  const tolerates = tolerated === 0 ? 'tolerates no failure' : `tolerates ${pluralize(tolerated, 'failure')}`;
  const even = isEven ? `, the same as with ${pluralize(members - 1, 'member')}` : '';
  return `etcd with ${pluralize(members, 'member')} (quorum ${quorumOf(members)}) ${tolerates}${even}`;
}
