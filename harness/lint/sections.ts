// Lists the sources that can provide each snapshot section, and the RBAC permissions needed to read the section through the API.
import type { SectionName } from '../domain/snapshot.ts';

/** Where lint gets its data: "files" for `holdfast lint <files>`, "kubeconfig" for --context, and "hosts" for --cluster. */
export type SnapshotSource = 'files' | 'kubeconfig' | 'hosts';

export const SNAPSHOT_SOURCES: readonly SnapshotSource[] = ['files', 'kubeconfig', 'hosts'];

export interface ClusterRoleRule {
  readonly verbs: readonly string[];
  /** A resource with its API group, such as "apps/deployments", or a path such as "/metrics". */
  readonly on: string;
  readonly names?: readonly string[];
  /** Set if the permission allows more than lint uses it for, such as reading the values of Secrets. */
  readonly isPowerful?: true;
}

const listPermissions = (...resources: readonly string[]): ClusterRoleRule[] =>
  resources.map((on) => ({ verbs: ['list'], on }));
const getPermission = (on: string, ...names: readonly string[]): ClusterRoleRule => ({
  verbs: ['get'],
  on,
  ...(names.length > 0 && { names }),
});
const markAsPowerful = (permission: ClusterRoleRule): ClusterRoleRule => ({
  ...permission,
  isPowerful: true,
});

const RUNNING_CLUSTER_SOURCES = ['kubeconfig', 'hosts'] as const;
const CONTROL_PLANE_PERMISSIONS = [
  ...listPermissions('nodes', 'pods'),
  getPermission('endpoints', 'kubernetes'),
];
const WEBHOOK_PERMISSIONS = listPermissions(
  'admissionregistration.k8s.io/validatingwebhookconfigurations',
  'admissionregistration.k8s.io/mutatingwebhookconfigurations',
  'discovery.k8s.io/endpointslices',
  'namespaces',
);
/** `lint --without` reads these to find out whether the API would admit new pods. */
const ADMISSION_PERMISSIONS = listPermissions(
  'apps/replicasets',
  'limitranges',
  'resourcequotas',
  'serviceaccounts',
  'scheduling.k8s.io/priorityclasses',
  'node.k8s.io/runtimeclasses',
  'admissionregistration.k8s.io/validatingadmissionpolicies',
  'admissionregistration.k8s.io/validatingadmissionpolicybindings',
);

export const SECTION_ACCESS: Readonly<
  Record<
    SectionName,
    { readonly from: readonly SnapshotSource[]; readonly rights?: readonly ClusterRoleRule[] }
  >
> = {
  design: { from: SNAPSHOT_SOURCES, rights: CONTROL_PLANE_PERMISSIONS },
  etcd: { from: RUNNING_CLUSTER_SOURCES, rights: CONTROL_PLANE_PERMISSIONS },
  apiservers: { from: RUNNING_CLUSTER_SOURCES, rights: CONTROL_PLANE_PERMISSIONS },
  holders: { from: RUNNING_CLUSTER_SOURCES, rights: CONTROL_PLANE_PERMISSIONS },
  vrrp: { from: ['files', 'hosts'] },
  keepalivedFiles: { from: ['files', 'hosts'] },
  balancers: { from: ['files', 'hosts'] },
  kubeVip: { from: ['files'] },
  k0s: { from: ['files'] },
  installers: { from: ['files'] },
  nodes: { from: RUNNING_CLUSTER_SOURCES, rights: listPermissions('nodes') },
  answers: {
    from: RUNNING_CLUSTER_SOURCES,
    rights: [
      ...WEBHOOK_PERMISSIONS,
      ...listPermissions('apiregistration.k8s.io/apiservices'),
      getPermission('services'),
      markAsPowerful({ verbs: ['create'], on: 'serviceaccounts/token', names: ['default'] }),
      markAsPowerful({ verbs: ['create'], on: 'authentication.k8s.io/tokenreviews' }),
      ...[...listPermissions('secrets'), getPermission('nodes/proxy'), getPermission('services/proxy')].map(
        markAsPowerful,
      ),
    ],
  },
  programs: { from: RUNNING_CLUSTER_SOURCES, rights: listPermissions('pods') },
  lostFlags: { from: RUNNING_CLUSTER_SOURCES, rights: [getPermission('configmaps')] },
  clients: {
    from: RUNNING_CLUSTER_SOURCES,
    rights: [
      getPermission('configmaps'),
      ...listPermissions(
        'configmaps',
        'endpoints',
        'pods',
        'apps/daemonsets',
        'apps/deployments',
        'apps/statefulsets',
      ),
    ],
  },
  dns: { from: RUNNING_CLUSTER_SOURCES, rights: [...listPermissions('pods'), getPermission('services')] },
  webhooks: {
    from: RUNNING_CLUSTER_SOURCES,
    rights: [...WEBHOOK_PERMISSIONS, getPermission('namespaces'), getPermission('services')],
  },
  certificates: { from: RUNNING_CLUSTER_SOURCES },
  etcdStatus: {
    from: RUNNING_CLUSTER_SOURCES,
    rights: [...listPermissions('pods'), getPermission('/metrics')],
  },
  workloads: {
    from: RUNNING_CLUSTER_SOURCES,
    rights: listPermissions('coordination.k8s.io/leases', 'policy/poddisruptionbudgets'),
  },
  pods: {
    from: RUNNING_CLUSTER_SOURCES,
    rights: [
      ...WEBHOOK_PERMISSIONS,
      ...listPermissions('nodes', 'pods', 'persistentvolumes', 'apps/deployments', 'apps/statefulsets'),
      ...listPermissions('policy/poddisruptionbudgets', 'services'),
      ...ADMISSION_PERMISSIONS,
    ],
  },
  hosts: { from: ['hosts'] },
  paths: { from: ['hosts'] },
  buildRemarks: { from: ['hosts'] },
};
