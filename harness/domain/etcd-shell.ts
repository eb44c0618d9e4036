// Shell code with which a host queries its own etcd member, through the JSON gateway that etcd has since version 3.4.
import { type Description, type HostPlan, hostsWithRole } from './description.ts';
import { etcdHttpUrl, etcdUrl } from './facts.ts';

const ETCD_CURL_TIMEOUT_S = 5;

/**
 * Returns a curl command for a path on the host's own etcd member. The command runs on the host, so the certificate never leaves it.
 * @param host a host that runs etcd
 */
export function etcdCurlCommand(
  topology: Description,
  host: string,
  path: string,
  timeoutS = ETCD_CURL_TIMEOUT_S,
): string {
  return `curl -s -m ${timeoutS} ${etcdTlsFlags(topology)}${localEtcdHttpUrl(topology, host)}/${path}`;
}

/**
 * Returns a curl command that another host can run to reach this host's etcd member, or undefined if the member serves HTTP only locally.
 */
export function remoteEtcdCurlCommand(topology: Description, host: string, path: string): string | undefined {
  const url = etcdHttpUrl(topology, hostAddressOrLoopback(topology, host));
  return url && `curl -s -m ${ETCD_CURL_TIMEOUT_S} ${etcdTlsFlags(topology)}${url}/${path}`;
}

/** Returns the flags with which etcdctl on a host reaches the etcd member on the same host. */
export function etcdctlFlags(topology: Description, host: string): string {
  return `${etcdTlsFlags(topology)}--endpoints ${localEtcdUrl(topology, host)}`;
}

/** Returns the client certificate flags, which are the same for curl and etcdctl. The result is empty or ends with a space. */
export function etcdTlsFlags(topology: Description): string {
  const tls = topology.cluster.etcd.tls;
  return tls ? `--cacert ${tls.ca} --cert ${tls.cert} --key ${tls.key} ` : '';
}

/** Uses the host's address if the host has no apiserver, because such an etcd member may not listen on loopback. */
function localEtcdUrl(topology: Description, host: string): string {
  const hasApiserver = hostsWithRole(topology, 'master').some(({ name }) => name === host);
  return (
    (hasApiserver ? topology.cluster.etcd.localUrl : undefined) ??
    etcdUrl(topology, hostAddressOrLoopback(topology, host))
  );
}

export function localEtcdHttpUrl(topology: Description, host: string): string {
  const listener = topology.cluster.etcd.httpUrl;
  if (listener === undefined) return localEtcdUrl(topology, host);
  return etcdHttpUrl(topology, hostAddressOrLoopback(topology, host)) ?? listener;
}

function hostAddressOrLoopback({ hosts }: Description, host: string): string {
  return hosts.find(({ name }) => name === host)?.address ?? '127.0.0.1';
}

/** Returns shell code that defines the function `etcd <path> <JSON>`, which prints the response of etcd's JSON gateway. */
export function etcdShellFunction(topology: Description, host: string): string {
  return `etcd() { ${etcdCurlCommand(topology, host, 'v3/"$1"')} -d "$2"; }`;
}

/** Shell code that exits with an explanation if the host has no curl. */
export const REQUIRE_CURL_SCRIPT =
  'command -v curl > /dev/null || { echo "curl is missing, which is needed to query etcd" >&2; exit 127; }';

/** Returns the client URLs of all etcd members, in the order of the hosts. */
export function etcdEndpoints(topology: Description): readonly string[] {
  return hostsWithRole(topology, 'etcd').map((host) => etcdEndpoint(topology, host));
}

export function etcdEndpoint(topology: Description, { address }: HostPlan): string {
  return etcdUrl(topology, address);
}
