// Parses and compares the versions of Kubernetes and of other programs.

/** Returns a negative number if the first version is older. Either both versions or neither must start with "v". */
export function compareVersions(one: string, other: string): number {
  return one.localeCompare(other, 'en', { numeric: true });
}

/** Returns the minor version, such as 34 for "v1.34.3+k3s1", or NaN if there is none. */
export function minorVersionOf(version: string): number {
  return Number(/^v?\d+\.(\d+)/.exec(version)?.[1]);
}
