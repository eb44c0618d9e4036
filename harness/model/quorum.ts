// etcd's quorum arithmetic. https://etcd.io/docs/v3.4/faq/ ("Why an odd number of cluster members?")

/** A majority of all members, including those that are down. */
export function quorumOf(members: number): number {
  return Math.floor(members / 2) + 1;
}

/** How many members can fail without losing quorum. */
export function toleratedFailures(members: number): number {
  return Math.max(0, members - quorumOf(members));
}
