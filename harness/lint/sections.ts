// Lists the sources that can provide each snapshot section, and the RBAC permissions needed to read the section through the API.
import type { SectionName } from '../domain/snapshot.ts';

/** Where lint gets its data: "files" for `holdfast lint <files>`, "kubeconfig" for --context, and "hosts" for --cluster. */
export type Source = 'files' | 'kubeconfig' | 'hosts';

export const SOURCES: readonly Source[] = ['files', 'kubeconfig', 'hosts'];

export interface Permission {
  readonly verbs: readonly string[];
  /** A resource with its API group, such as "apps/deployments", or a path such as "/metrics". */
  readonly on: string;
  readonly names?: readonly string[];
  /** Set if the permission allows more than lint uses it for, such as reading the values of Secrets. */
  readonly isPowerful?: true;
}

const list = (...resources: readonly string[]): Permission[] =>
  resources.map((on) => ({ verbs: ['list'], on }));
const get = (on: string, ...names: readonly string[]): Permission => ({
  verbs: ['get'],
  on,
  ...(names.length > 0 && { names }),
});
const powerful = (permission: Permission): Permission => ({ ...permission, isPowerful: true });

const RUNNING = ['kubeconfig', 'hosts'] as const;
const OF_CONTROL_PLANE = [...list('nodes', 'pods'), get('endpoints', 'kubernetes')];
const OF_WEBHOOKS = list(
  'admissionregistration.k8s.io/validatingwebhookconfigurations',
  'admissionregistration.k8s.io/mutatingwebhookconfigurations',
  'discovery.k8s.io/endpointslices',
  'namespaces',
);

export const SECTIONS: Readonly<
  Record<SectionName, { readonly from: readonly Source[]; readonly rights?: readonly Permission[] }>
> = {
  design: { from: SOURCES, rights: OF_CONTROL_PLANE },
  etcd: { from: RUNNING, rights: OF_CONTROL_PLANE },
  apiservers: { from: RUNNING, rights: OF_CONTROL_PLANE },
  holders: { from: RUNNING, rights: OF_CONTROL_PLANE },
  vrrp: { from: ['files', 'hosts'] },
  keepalivedFiles: { from: ['files', 'hosts'] },
  balancers: { from: ['files', 'hosts'] },
  kubeVip: { from: ['files'] },
  k0s: { from: ['files'] },
  installers: { from: ['files'] },
  nodes: { from: RUNNING, rights: list('nodes') },
  answers: {
    from: RUNNING,
    rights: [
      ...OF_WEBHOOKS,
      ...list('apiregistration.k8s.io/apiservices'),
      get('services'),
      powerful({ verbs: ['create'], on: 'serviceaccounts/token', names: ['default'] }),
      powerful({ verbs: ['create'], on: 'authentication.k8s.io/tokenreviews' }),
      ...[...list('secrets'), get('nodes/proxy'), get('services/proxy')].map(powerful),
    ],
  },
  programs: { from: RUNNING, rights: list('pods') },
  lostFlags: { from: RUNNING, rights: [get('configmaps')] },
  clients: {
    from: RUNNING,
    rights: [
      get('configmaps'),
      ...list('configmaps', 'endpoints', 'pods', 'apps/daemonsets', 'apps/deployments', 'apps/statefulsets'),
    ],
  },
  dns: { from: RUNNING, rights: [...list('pods'), get('services')] },
  webhooks: { from: RUNNING, rights: [...OF_WEBHOOKS, get('namespaces'), get('services')] },
  certificates: { from: RUNNING },
  etcdStatus: { from: RUNNING, rights: [...list('pods'), get('/metrics')] },
  workloads: { from: RUNNING, rights: list('coordination.k8s.io/leases', 'policy/poddisruptionbudgets') },
  pods: {
    from: RUNNING,
    rights: [
      ...OF_WEBHOOKS,
      ...list('nodes', 'pods', 'persistentvolumes', 'apps/deployments', 'apps/statefulsets'),
      ...list('policy/poddisruptionbudgets'),
    ],
  },
  hosts: { from: ['hosts'] },
  paths: { from: ['hosts'] },
};
