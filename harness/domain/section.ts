// A section is one part of a cluster's snapshot. It holds either a value or the reason why the value could not be read.

/** The reason why something could not be read. An unread part counts as neither working nor broken. */
export interface Unread {
  readonly unread: string;
}

export type Section<T> = T | Unread;
