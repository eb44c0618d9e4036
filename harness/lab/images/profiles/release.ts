// Profiles of official Kubernetes releases, derived from the version.
import { UsageError } from '../../../util/errors.ts';
import { fromDebian } from './host-programs.ts';
import type { KubernetesProfile } from './profile.ts';
import { MINOR_VERSION_SETTINGS, type MinorVersionSettings } from './release-table.ts';

/** The value of --profile that selects an official release. The resulting profile has a name such as "release-v1.31.4". */
export const RELEASE_PROFILE_NAME = 'release';

/** The prefix of the image names in containerd. No image is pulled from this registry. */
const LOCAL_IMAGE_REPOSITORY = 'k8s.gcr.io';
const OFFICIAL_REGISTRY = 'registry.k8s.io';

/** @throws UsageError for an invalid or unsupported version */
export function releaseProfile(version: string): KubernetesProfile {
  const { minor, row } = settingsForVersion(version);
  return {
    name: `${RELEASE_PROFILE_NAME}-${version}`,
    summary: `the official binaries and images of ${version}`,
    kubernetesVersion: version,
    source: {
      kind: 'release',
      notes: versionWarnings(minor, row),
      images: {
        pause: `${OFFICIAL_REGISTRY}/pause:${row.pause}`,
        coreDns: `${OFFICIAL_REGISTRY}/${row.coreDns}`,
      },
    },
    programs: { containerd: fromDebian('containerd', row.containerd), etcd: fromDebian('etcd', row.etcd) },
    images: {
      repository: LOCAL_IMAGE_REPOSITORY,
      apiServer: `${LOCAL_IMAGE_REPOSITORY}/kube-apiserver:${version}`,
      controllerManager: `${LOCAL_IMAGE_REPOSITORY}/kube-controller-manager:${version}`,
      scheduler: `${LOCAL_IMAGE_REPOSITORY}/kube-scheduler:${version}`,
      kubeProxy: `${LOCAL_IMAGE_REPOSITORY}/kube-proxy:${version}`,
      pause: `${LOCAL_IMAGE_REPOSITORY}/pause:${row.pause}`,
    },
    kubeadm: {
      apiVersion: `kubeadm.k8s.io/${row.kubeadmApi}`,
      ...(row.kubeadmApi === 'v1beta4'
        ? { extraArgs: 'list', discoveryTimeout: 'timeouts.discovery' }
        : { extraArgs: 'mapping', discoveryTimeout: 'discovery.timeout' }),
      ecdsaKeys: ecdsaKeySettings(minor, row),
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
      mayRefuseCgroupV1: row.mayRefuseCgroupV1,
      limitsRestartPauses: row.limitsRestartPauses,
    },
    kubeProxy: { apiVersion: 'kubeproxy.config.k8s.io/v1alpha1' },
    apiServer: { healthPath: '/healthz' },
    leaderElection: { resource: 'leases', namespace: 'kube-system' },
  };
}

function ecdsaKeySettings(minor: number, { kubeadmApi }: MinorVersionSettings): object {
  if (kubeadmApi === 'v1beta4') return { encryptionAlgorithm: 'ECDSA-P256' };
  return minor >= 19 ? { featureGates: { PublicKeysECDSA: true } } : {};
}

/** Returns the version in a profile name, such as "v1.31.4" for both "release-v1.31.4" and "v1.31.4". Returns undefined for other names. */
export function versionInProfileName(name: string): string | undefined {
  if (/^v1\.\d/.test(name)) return name;
  return name.startsWith(`${RELEASE_PROFILE_NAME}-`)
    ? name.slice(RELEASE_PROFILE_NAME.length + 1)
    : undefined;
}

function settingsForVersion(version: string): { readonly minor: number; readonly row: MinorVersionSettings } {
  const minor = Number(/^v1\.(\d{1,3})\.\d{1,3}(-[\w.]{1,40})?$/.exec(version)?.[1]);
  if (Number.isNaN(minor)) {
    throw new UsageError(`"${version}" is not a Kubernetes version; expected, for example, v1.36.2`, {
      hint: 'write a "v" followed by all three numbers',
    });
  }
  const row = MINOR_VERSION_SETTINGS.findLast(({ fromMinor }) => fromMinor <= minor);
  if (row) return { minor, row };
  throw new UsageError(
    `Kubernetes ${version} is not supported; expected v1.${MINOR_VERSION_SETTINGS[0]?.fromMinor} or newer`,
    { hint: 'docs/release.md explains this restriction' },
  );
}

function versionWarnings(minor: number, { fromMinor }: MinorVersionSettings): readonly string[] {
  const isUnknown = minor > fromMinor && fromMinor === MINOR_VERSION_SETTINGS.at(-1)?.fromMinor;
  return isUnknown
    ? [`Kubernetes v1.${minor} is newer than this holdfast, which sets it up like v1.${fromMinor}`]
    : [];
}
