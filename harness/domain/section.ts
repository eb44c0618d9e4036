// A part of what is known about a cluster: its value, or why it could not be read.

/** Why something could not be read. It counts as neither working nor broken. */
export interface Unread {
  readonly unread: string;
}

export type Section<T> = T | Unread;
