// How a host that is a container changes the limits of its own root control group.

/**
 * Shell: writes a word to such a file. With version 2, the root of a namespace cannot be changed from that namespace (cgroups(7),
 * "nsdelegate"), so the writer gets a namespace of its own, which begins at its group below.
 */
export function setOwnLimit(file: string, word: string): string {
  return `{ echo ${word} > ${file}; } 2> /dev/null || echo ${word} | unshare --cgroup tee ${file} > /dev/null`;
}
