// Shell code with which a host queries its own etcd member, through the JSON gateway that etcd has since version 3.4.
import { type Description, type HostPlan, hostsWithRole } from './description.ts';
import { etcdHttpUrl, etcdUrl } from './facts.ts';

const TIMEOUT_S = 5;

/**
 * Shell: a command line of curl, to which a path and options are added. The certificate stays on the host.
 * @param host one that runs etcd
 */
export function etcdCurl(topology: Description, host: string, path: string, timeoutS = TIMEOUT_S): string {
  return `curl -s -m ${timeoutS} ${etcdLoginFlags(topology)}${ownHttpUrl(topology, host)}/${path}`;
}

/** Shell: the same for the member on another host; undefined if it does not let others speak HTTP. */
export function remoteEtcdCurl(topology: Description, host: string, path: string): string | undefined {
  const url = etcdHttpUrl(topology, addressOf(topology, host));
  return url && `curl -s -m ${TIMEOUT_S} ${etcdLoginFlags(topology)}${url}/${path}`;
}

/** Shell: the flags with which etcdctl reaches the member on its own host. */
export function etcdctlFlags(topology: Description, host: string): string {
  return `${etcdLoginFlags(topology)}--endpoints ${ownUrl(topology, host)}`;
}

/** curl and etcdctl have the same. */
export function etcdLoginFlags(topology: Description): string {
  const tls = topology.cluster.etcd.tls;
  return tls ? `--cacert ${tls.ca} --cert ${tls.cert} --key ${tls.key} ` : '';
}

/** A member on a host without an apiserver need not listen on loopback. */
function ownUrl(topology: Description, host: string): string {
  const hasApiserver = hostsWithRole(topology, 'master').some(({ name }) => name === host);
  return (
    (hasApiserver ? topology.cluster.etcd.localUrl : undefined) ??
    etcdUrl(topology, addressOf(topology, host))
  );
}

export function ownHttpUrl(topology: Description, host: string): string {
  const listener = topology.cluster.etcd.httpUrl;
  if (listener === undefined) return ownUrl(topology, host);
  return etcdHttpUrl(topology, addressOf(topology, host)) ?? listener;
}

function addressOf({ hosts }: Description, host: string): string {
  return hosts.find(({ name }) => name === host)?.address ?? '127.0.0.1';
}

/** Shell: defines `etcd <path> <JSON>`, which prints the answer of the gateway. */
export function etcdShell(topology: Description, host: string): string {
  return `etcd() { ${etcdCurl(topology, host, 'v3/"$1"')} -d "$2"; }`;
}

/** Shell: fails with a reason on hosts without curl. */
export const NEEDS_CURL =
  'command -v curl > /dev/null || { echo "curl is missing, which is needed to query etcd" >&2; exit 127; }';

/** Client URLs of all members, in the order of the hosts. */
export function etcdEndpoints(topology: Description): readonly string[] {
  return hostsWithRole(topology, 'etcd').map((host) => etcdEndpoint(topology, host));
}

export function etcdEndpoint(topology: Description, { address }: HostPlan): string {
  return etcdUrl(topology, address);
}
