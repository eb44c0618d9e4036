// A section is one part of a cluster's snapshot. It holds either a value or the reason why the value could not be read.

/** The reason why something could not be read. An unread part counts as neither working nor broken. */
export interface UnreadReason {
  readonly unread: string;
}

export type SnapshotSection<T> = T | UnreadReason;
