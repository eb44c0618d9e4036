// Lets a host that is a container change the resource limits of its own root cgroup.

/**
 * Returns a shell command that writes a value to a file of the root cgroup. With cgroup v2, the root of a cgroup namespace cannot be
 * changed from inside that namespace (cgroups(7), "nsdelegate"). The command then writes from a new namespace, whose root is the writer's
 * own cgroup further down.
 */
export function setCgroupLimitCommand(file: string, value: string): string {
  return `{ echo ${value} > ${file}; } 2> /dev/null || echo ${value} | unshare --cgroup tee ${file} > /dev/null`;
}
