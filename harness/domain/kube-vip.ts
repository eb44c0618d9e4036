// The lease of kube-vip, whose holder has the VIP: its times and their defaults (kube-vip, cmd/kube-vip.go).
import { compareVersions } from './versions.ts';

/** In seconds. */
export interface KubeVipTimes {
  readonly durationS: number;
  readonly renewDeadlineS: number;
  readonly retryPeriodS: number;
}

export const KUBE_VIP_TIMES: KubeVipTimes = { durationS: 15, renewDeadlineS: 10, retryPeriodS: 2 };
const BEFORE_1_1: KubeVipTimes = { durationS: 5, renewDeadlineS: 3, retryPeriodS: 1 };

export const KUBE_VIP_LEASE = 'plndr-cp-lock';

/** Of labs, unless their topology names another one. */
export const KUBE_VIP_IMAGE = 'ghcr.io/kube-vip/kube-vip:v1.2.3';

/** That holdfast makes from a program. */
export const KUBE_VIP_OF_PROGRAM = 'localhost/kube-vip:lab';

/** "1.2.3"; undefined if the image has no version, such as ":latest". */
export function kubeVipVersion(image: string): string | undefined {
  return /:v?(\d+\.\d+(\.\d+)?)[^/]*$/.exec(image)?.[1];
}

/** Whether it has this version or a later one; undefined if that is unknown. */
export function isKubeVipFrom(image: string, version: string): boolean | undefined {
  const own = kubeVipVersion(image);
  return own === undefined ? undefined : compareVersions(own, version) >= 0;
}

/** Several if the image has no version, the newest first. */
export function possibleKubeVipDefaults(image: string): readonly KubeVipTimes[] {
  const defaults = kubeVipDefaults(image);
  return defaults ? [defaults] : [KUBE_VIP_TIMES, BEFORE_1_1];
}

/** undefined if the image has no version. */
export function kubeVipDefaults(image: string): KubeVipTimes | undefined {
  if (kubeVipVersion(image) === undefined) return undefined;
  return isKubeVipFrom(image, '1.1') ? KUBE_VIP_TIMES : BEFORE_1_1;
}

interface WrongTime {
  readonly time: keyof KubeVipTimes;
  readonly text: string;
}

/** Otherwise kube-vip exits (client-go, tools/leaderelection: NewLeaderElector; its jitter factor is 1.2). */
export function wrongTimeOf({
  durationS,
  renewDeadlineS,
  retryPeriodS,
}: KubeVipTimes): WrongTime | undefined {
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
 * A holder that is cut off tries to renew its lease until the deadline, then to release it for as long again, and only then removes the
 * address (client-go, ReleaseOnCancel). Measured with kube-vip v1.2.3: docs/findings.md.
 */
export function releasedWithinS({ renewDeadlineS, retryPeriodS }: Omit<KubeVipTimes, 'durationS'>): number {
  return 2 * renewDeadlineS + retryPeriodS;
}

export interface KubeVipManifest {
  readonly file: string;
  readonly line: number;
  readonly image: string;
  /** Whether kubelet asks the registry at each start. */
  readonly alwaysPulls?: boolean;
  /** By the name of the variable. */
  readonly settings: Readonly<Record<string, string>>;
  /** Sources of further settings that are not among the files. */
  readonly unread: readonly string[];
  /** Variables whose value is no string in YAML, so that Kubernetes rejects the pod. */
  readonly unquoted: readonly string[];
  /** Keys of the pod that are in its container. */
  readonly misplaced?: readonly string[];
  /** Path in the container → on the host; empty for other volumes. Undefined: unknown. */
  readonly mounts: Readonly<Record<string, string>> | undefined;
  /** Name → address. */
  readonly aliases: Readonly<Record<string, string>>;
  /** A pod without a service account, of which each host has its own file. */
  readonly isStatic: boolean;
  /** Nothing keeps it off workers. */
  readonly isOnEveryNode: boolean;
}
