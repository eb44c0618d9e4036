// Versions of Kubernetes and of other programs.

/** Negative if the first is older. Both are written alike, with or without a "v". */
export function compareVersions(one: string, other: string): number {
  return one.localeCompare(other, 'en', { numeric: true });
}

/** 34 of "v1.34.3+k3s1"; NaN if there is none. */
export function minorOf(version: string): number {
  return Number(/^v?\d+\.(\d+)/.exec(version)?.[1]);
}
