// What the build of a lab has noticed about the user's files, without failing.

export interface BuildRemark {
  /**
   * A program has ignored a setting or has warned about it, or the lab has added something that the file relies on. Or the cluster of an
   * earlier build did not come back from its saved disks, or came back changed.
   */
  readonly kind: 'ignored' | 'warning' | 'added' | 'not-back-after-boot' | 'changed-by-boot';
  readonly program: string;
  /** "host:path" for a file on a host, or the path of one of kubeadm's files. A line number may follow. */
  readonly where: string;
  /** The words of the program, or what the lab has added. */
  readonly text: string;
}
