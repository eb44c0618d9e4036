// kube-vip's manifest, and the times of the lease that elects the VIP holder, with their defaults (kube-vip, cmd/kube-vip.go).
import { compareVersions } from './versions.ts';

export interface KubeVipTimes {
  readonly durationS: number;
  readonly renewDeadlineS: number;
  readonly retryPeriodS: number;
}

export const DEFAULT_KUBE_VIP_TIMES: KubeVipTimes = { durationS: 15, renewDeadlineS: 10, retryPeriodS: 2 };
const KUBE_VIP_TIMES_BEFORE_1_1: KubeVipTimes = { durationS: 5, renewDeadlineS: 3, retryPeriodS: 1 };

export const KUBE_VIP_LEASE_NAME = 'plndr-cp-lock';

/** The image that labs use unless their topology names another image. */
export const KUBE_VIP_IMAGE = 'ghcr.io/kube-vip/kube-vip:v1.2.3';

/** The name of the image that holdfast builds from a kube-vip binary on this machine. */
export const LOCAL_KUBE_VIP_IMAGE = 'localhost/kube-vip:lab';

/** Returns the version in the image's tag, such as "1.2.3", or undefined for a tag without a version, such as "latest". */
export function kubeVipVersion(image: string): string | undefined {
  return /:v?(\d+\.\d+(\.\d+)?)[^/]*$/.exec(image)?.[1];
}

/** Whether the image has at least this version. Returns undefined if the image's version is unknown. */
export function isKubeVipAtLeast(image: string, version: string): boolean | undefined {
  const own = kubeVipVersion(image);
  return own === undefined ? undefined : compareVersions(own, version) >= 0;
}

/** Returns the default lease times of the image's version. If the version is unknown, returns all possible defaults, the newest first. */
export function possibleKubeVipDefaults(image: string): readonly KubeVipTimes[] {
  const defaults = kubeVipDefaults(image);
  return defaults ? [defaults] : [DEFAULT_KUBE_VIP_TIMES, KUBE_VIP_TIMES_BEFORE_1_1];
}

/** Returns the default lease times of the image's version, or undefined if the image's tag has no version. */
export function kubeVipDefaults(image: string): KubeVipTimes | undefined {
  if (kubeVipVersion(image) === undefined) return undefined;
  return isKubeVipAtLeast(image, '1.1') ? DEFAULT_KUBE_VIP_TIMES : KUBE_VIP_TIMES_BEFORE_1_1;
}

interface InvalidLeaseTime {
  readonly time: keyof KubeVipTimes;
  readonly text: string;
}

/**
 * Returns the lease time that would make kube-vip exit at startup, or undefined if all times are valid. The conditions are those of
 * NewLeaderElector in client-go (tools/leaderelection), whose jitter factor is 1.2.
 */
export function findInvalidLeaseTime({
  durationS,
  renewDeadlineS,
  retryPeriodS,
}: KubeVipTimes): InvalidLeaseTime | undefined {
  if (retryPeriodS <= 0) return { time: 'retryPeriodS', text: `found ${retryPeriodS}, expected more than 0` };
  if (durationS <= renewDeadlineS) {
    const text = `found ${durationS}, expected more than the renew deadline of ${renewDeadlineS} s`;
    return { time: 'durationS', text };
  }
  if (renewDeadlineS > 1.2 * retryPeriodS) return undefined;
  const text = `found ${renewDeadlineS}, expected more than 1.2 times the retry period of ${retryPeriodS} s`;
  return { time: 'renewDeadlineS', text };
}

/**
 * An isolated holder tries to renew its lease until the deadline, then tries to release it for as long again, and only then removes the VIP
 * (client-go, ReleaseOnCancel).
 */
export function maxVipReleaseTimeS({
  renewDeadlineS,
  retryPeriodS,
}: Omit<KubeVipTimes, 'durationS'>): number {
  return 2 * renewDeadlineS + retryPeriodS;
}

export interface KubeVipManifest {
  readonly file: string;
  readonly line: number;
  readonly image: string;
  /** Whether the kubelet contacts the registry each time the container starts. */
  readonly alwaysPulls?: boolean;
  /** kube-vip's settings, by the name of their environment variable. */
  readonly settings: Readonly<Record<string, string>>;
  /** Sources of further settings, such as ConfigMaps, that are not among the files that were read. */
  readonly unread: readonly string[];
  /** Environment variables whose YAML value is not a string, which makes Kubernetes reject the pod. */
  readonly unquoted: readonly string[];
  /** Keys that belong to the pod's spec but were written inside the container. */
  readonly misplaced?: readonly string[];
  /** Maps each mount path in the container to its path on the host, or to an empty string for other volumes. Undefined if unknown. */
  readonly mounts: Readonly<Record<string, string>> | undefined;
  /** The pod's hostAliases, as a map from name to address. */
  readonly aliases: Readonly<Record<string, string>>;
  /** Whether this is a static pod, which has no service account and a separate manifest on each host. */
  readonly isStatic: boolean;
  /** Whether the pod also runs on workers, because nothing restricts it to control-plane nodes. */
  readonly isOnEveryNode: boolean;
}
