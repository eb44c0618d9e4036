// Profiles of official Kubernetes releases, derived from the version.
import { UsageError } from '../../../util/errors.ts';
import type { Profile } from './profile.ts';
import { RELEASE_ROWS, type ReleaseRow } from './release-table.ts';

/** The value of --profile that selects an official release. The resulting profile has a name such as "release-v1.31.4". */
export const RELEASE = 'release';

/** The prefix of the image names in containerd. No image is pulled from this registry. */
const REPOSITORY = 'k8s.gcr.io';
const REGISTRY = 'registry.k8s.io';

/** @throws UsageError for an invalid or unsupported version */
export function releaseProfile(version: string): Profile {
  const { minor, row } = rowFor(version);
  return {
    name: `${RELEASE}-${version}`,
    summary: `the official binaries and images of ${version}`,
    kubernetesVersion: version,
    source: {
      kind: 'release',
      notes: notesFor(minor, row),
      images: { pause: `${REGISTRY}/pause:${row.pause}`, coreDns: `${REGISTRY}/${row.coreDns}` },
    },
    ...(row.suite !== 'bookworm' && { newerSuite: row.suite }),
    images: {
      repository: REPOSITORY,
      apiServer: `${REPOSITORY}/kube-apiserver:${version}`,
      controllerManager: `${REPOSITORY}/kube-controller-manager:${version}`,
      scheduler: `${REPOSITORY}/kube-scheduler:${version}`,
      kubeProxy: `${REPOSITORY}/kube-proxy:${version}`,
      pause: `${REPOSITORY}/pause:${row.pause}`,
    },
    kubeadm: {
      apiVersion: `kubeadm.k8s.io/${row.kubeadmApi}`,
      ...(row.kubeadmApi === 'v1beta4'
        ? { extraArgs: 'list', discoveryTimeout: 'timeouts.discovery' }
        : { extraArgs: 'mapping', discoveryTimeout: 'discovery.timeout' }),
      ecdsaKeys: ecdsaKeys(minor, row),
      patchesPods: row.kubeadmApi !== 'v1beta2',
      // kubeadm's preflight checks are skipped because they require crictl, which Debian 12 does not have.
      skipPhases: ['preflight'],
    },
    kubelet: {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      cgroupDriver: 'cgroupfs',
      criSocket: row.criSocket,
      asksOwnApiServer: row.asksOwnApiServer,
      needsCgroupV1: row.needsCgroupV1,
      refusesCgroupV1: row.refusesCgroupV1,
      limitsRestartPauses: row.limitsRestartPauses,
    },
    kubeProxy: { apiVersion: 'kubeproxy.config.k8s.io/v1alpha1' },
    apiServer: { healthPath: '/healthz' },
    leaderElection: { resource: 'leases', namespace: 'kube-system' },
  };
}

function ecdsaKeys(minor: number, { kubeadmApi }: ReleaseRow): object {
  if (kubeadmApi === 'v1beta4') return { encryptionAlgorithm: 'ECDSA-P256' };
  return minor >= 19 ? { featureGates: { PublicKeysECDSA: true } } : {};
}

/** Returns the version in a profile name, such as "v1.31.4" for both "release-v1.31.4" and "v1.31.4". Returns undefined for other names. */
export function versionOfRelease(name: string): string | undefined {
  if (/^v1\.\d/.test(name)) return name;
  return name.startsWith(`${RELEASE}-`) ? name.slice(RELEASE.length + 1) : undefined;
}

function rowFor(version: string): { readonly minor: number; readonly row: ReleaseRow } {
  const minor = Number(/^v1\.(\d{1,3})\.\d{1,3}(-[\w.]{1,40})?$/.exec(version)?.[1]);
  if (Number.isNaN(minor)) {
    throw new UsageError(`"${version}" is not a Kubernetes version; expected, for example, v1.36.2`, {
      hint: 'write a "v" followed by all three numbers',
    });
  }
  const row = RELEASE_ROWS.findLast(({ fromMinor }) => fromMinor <= minor);
  if (row) return { minor, row };
  throw new UsageError(
    `Kubernetes ${version} is not supported; expected v1.${RELEASE_ROWS[0]?.fromMinor} or newer`,
    { hint: 'docs/release.md explains this limit' },
  );
}

function notesFor(minor: number, { fromMinor }: ReleaseRow): readonly string[] {
  const isUnknown = minor > fromMinor && fromMinor === RELEASE_ROWS.at(-1)?.fromMinor;
  return isUnknown
    ? [`Kubernetes v1.${minor} is newer than this holdfast, which sets it up like v1.${fromMinor}`]
    : [];
}
