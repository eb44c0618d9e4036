// Recognises the backends of an haproxy.cfg that serve the Kubernetes API.
import type { BalancerBackend, BalancerFile } from '../../domain/balancer.ts';
import type { DistributionName } from '../../domain/description.ts';
import { distributionNamedIn } from '../../domain/distributions.ts';

/** The apiserver's port in kubeadm and nearly all distributions (6443), and in MicroK8s (16443). */
const APISERVER_PORTS: ReadonlySet<number> = new Set([6443, 16443]);
/**
 * The ports of other services on a control-plane node: HTTP, the insecure port that v1.20 removed, k0s (8132, 9443), RKE2 (9345),
 * OpenShift's machine configuration (22623, 22624), and etcd.
 */
const NON_API_PORTS: ReadonlySet<number> = new Set([80, 8080, 8132, 9345, 9443, 22623, 22624, 2379, 2380]);

/** Recognises a backend of the Kubernetes API by its ports, by the path of its health check, or by its name. */
export function isApiBackend({ name, frontends, servers, check }: BalancerBackend): boolean {
  const offered = frontends.flatMap(({ ports }) => ports);
  const ports = servers.flatMap(({ port }) => port ?? offered);
  if (ports.some((port) => APISERVER_PORTS.has(port))) return true;
  if (ports.some((port) => NON_API_PORTS.has(port))) return false;
  if (offered.some((port) => APISERVER_PORTS.has(port))) return true;
  const checksTls = check.connect?.tls ?? servers.some((server) => server.checksTls);
  if (checksTls && /^\/(livez|readyz)\b/.test(check.request?.path ?? '')) return true;
  return [name, ...frontends.map((frontend) => frontend.name)].some(looksLikeApiBackendName);
}

/** Returns each backend of the Kubernetes API, together with its file and its location as "file:line". */
export function findApiBackends(
  files: readonly BalancerFile[],
): readonly { readonly backend: BalancerBackend; readonly balancer: BalancerFile; readonly where: string }[] {
  return files.flatMap((balancer) =>
    balancer.backends
      .filter(isApiBackend)
      .map((backend) => ({ backend, balancer, where: `${balancer.file}:${backend.line}` })),
  );
}

/** Matches names such as apiserverbackend, k8s-masters and atomic-openshift-api, but not k8s-dashboard-api. */
function looksLikeApiBackendName(name: string): boolean {
  if (/ingress|router|dashboard|machine|config|etcd|konnectivity/i.test(name)) return false;
  return (
    /apiserver/i.test(name) ||
    (/kube|k8s|k3s|rke|openshift|okd|ocp/i.test(name) && /api|master|control/i.test(name))
  );
}

/** Ports that identify a distribution: RKE2's node registration, k0s's konnectivity, and the Talos API. */
const DISTRIBUTION_BY_PORT: Readonly<Record<number, DistributionName>> = {
  9345: 'RKE2',
  8132: 'k0s',
  50000: 'Talos',
};

/** Guesses the distribution from the names in the API's backend, or from a distribution-specific port. */
export function guessDistributionFromBackends(
  backends: readonly BalancerBackend[],
): DistributionName | undefined {
  const serving = backends.filter(isApiBackend);
  // An HAProxy with several API backends may serve clusters of different distributions.
  if (serving.length !== 1) return undefined;
  const names = serving.flatMap((one) => [one, ...one.frontends, ...one.servers]).map(({ name }) => name);
  return (
    distributionNamedIn(names.join()) ??
    backends
      .flatMap(({ servers }) => servers)
      .map(({ port = 0 }) => DISTRIBUTION_BY_PORT[port])
      .find(Boolean)
  );
}
