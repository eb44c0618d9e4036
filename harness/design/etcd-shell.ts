// Shell code with which a host queries its own etcd member, through the JSON gateway that etcd has since version 3.4.
import { etcdTls, etcdUrl } from './facts.ts';
import type { Topology } from './topology.ts';

const TIMEOUT_S = 5;

/**
 * Shell: a command line of curl, to which a path and options are added. The certificate stays on the host.
 * @param host one that runs etcd
 */
export function etcdCurl(topology: Topology, host: string, path: string, timeoutS = TIMEOUT_S): string {
  return `curl -s -m ${timeoutS} ${loginFlags(topology)}${ownUrl(topology, host)}/${path}`;
}

/** Shell: the same for the member on another host. */
export function remoteEtcdCurl(topology: Topology, host: string, path: string): string {
  return `curl -s -m ${TIMEOUT_S} ${loginFlags(topology)}${memberUrl(topology, host)}/${path}`;
}

/** Shell: the flags with which etcdctl reaches the member on its own host. */
export function etcdctlFlags(topology: Topology, host: string): string {
  return `${loginFlags(topology)}--endpoints ${ownUrl(topology, host)}`;
}

/** curl and etcdctl have the same. */
function loginFlags(topology: Topology): string {
  const tls = etcdTls(topology);
  return tls ? `--cacert ${tls.ca} --cert ${tls.cert} --key ${tls.key} ` : '';
}

function ownUrl(topology: Topology, host: string): string {
  return topology.cluster?.etcd.localUrl ?? memberUrl(topology, host);
}

function memberUrl(topology: Topology, host: string): string {
  const address = topology.hosts.find(({ name }) => name === host)?.address ?? '127.0.0.1';
  return etcdUrl(topology, address);
}

/** Shell: defines `etcd <path> <JSON>`, which prints the answer of the gateway. */
export function etcdShell(topology: Topology, host: string): string {
  return `etcd() { ${etcdCurl(topology, host, 'v3/"$1"')} -d "$2"; }`;
}

/** Shell: fails with a reason on hosts without curl. */
export const NEEDS_CURL =
  'command -v curl > /dev/null || { echo "curl is missing, which is needed to query etcd" >&2; exit 127; }';
