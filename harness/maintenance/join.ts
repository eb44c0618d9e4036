// Generates the configuration with which a replaced control-plane node joins again, and checks for problems that would prevent the join.
//
// The node uses discovery by file, which sends the token with every request. kubeadm's usual discovery by token reads cluster-info
// anonymously, which hardened clusters refuse (kubernetes/kubeadm#1105).
import { X509Certificate } from 'node:crypto';
import { BlockList, isIP } from 'node:net';
import type { V1Node } from '@kubernetes/client-node';
import { stringify } from 'yaml';
import type { KubeadmConfig } from '../cluster/inspection/kubeadm-config.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { releaseProfile } from '../lab/images/profiles/index.ts';
import type { Description } from '../domain/description.ts';
import { KUBEADM_ADMIN_KUBECONFIG } from '../domain/distributions.ts';
import { EnvironmentError } from '../util/errors.ts';
import { findObstaclesOnHost, PKI_FOLDER } from './obstacles.ts';
import { stackedEtcdPrograms } from './operation.ts';
import {
  KUBELET_CONFIG_PATH,
  type KubeadmInput,
  findLostSettings,
  readStaticPodManifest,
} from './rewritten-files.ts';

/** These kubectl flags impersonate the user and groups of a kubeadm bootstrap token. */
const IMPERSONATE_TOKEN_FLAGS =
  '--as system:bootstrap:abcdef --as-group system:bootstrappers --as-group system:bootstrappers:kubeadm:default-node-token';
/**
 * This script prints the CRI socket. Since v1.34, kubeadm stores the socket in these files instead of an annotation
 * (kubernetes/kubernetes#129279).
 */
const PRINT_CRI_SOCKET_SCRIPT = `for file in ${KUBELET_CONFIG_PATH} /var/lib/kubelet/instance-config.yaml; do
  [ ! -e $file ] || sed -n 's/^containerRuntimeEndpoint: *//p' $file | tr -d "\\"'"
done`;

export interface JoiningNode {
  readonly topology: Description;
  readonly host: Host;
  readonly node: V1Node;
  readonly input: KubeadmInput;
}

/** Returns the kubeconfig that kubeadm join uses for discovery. It authenticates with the bootstrap token. */
export function discoveryKubeconfig({ topology, input }: JoiningNode, token: string): string {
  return stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      {
        name: 'cluster',
        cluster: {
          server: controlPlaneEndpointUrl(topology, input.config).origin,
          'certificate-authority': `${PKI_FOLDER}/ca.crt`,
        },
      },
    ],
    users: [{ name: 'node', user: { token } }],
    contexts: [{ name: 'join', context: { cluster: 'cluster', user: 'node' } }],
    'current-context': 'join',
  });
}

function controlPlaneEndpointUrl({ cluster }: Description, { controlPlaneEndpoint }: KubeadmConfig): URL {
  if (controlPlaneEndpoint === undefined)
    throw new EnvironmentError(
      'kubeadm-config has no controlPlaneEndpoint, so no control-plane node can join',
    );
  const address = isIP(controlPlaneEndpoint) === 6 ? `[${controlPlaneEndpoint}]` : controlPlaneEndpoint;
  return new URL(`https://${address}${/:\d+$/.test(address) ? '' : `:${cluster.apiPort}`}`);
}

/**
 * Returns a JoinConfiguration that keeps the node's current taints, container runtime and kubelet flags.
 * @param kubeConfigPath the path of the discovery kubeconfig on the host
 */
export async function joinConfiguration(joining: JoiningNode, kubeConfigPath: string): Promise<string> {
  const { topology, host, node, input } = joining;
  const { stdout: version } = await host.run(['kubeadm', 'version', '-o', 'short']);
  const { kubeadm } = releaseProfile(version.trim());
  const flags = [
    ...(await host.download('/var/lib/kubelet/kubeadm-flags.env'))
      .toString()
      .matchAll(/--([\w-]+)=([^\s"]*)/g),
  ].map(([, name = '', value = '']) => ({ name, value }));
  const byName = Object.fromEntries(flags.map(({ name, value }) => [name, value]));
  const { folder } = input.patches;
  return stringify({
    apiVersion: kubeadm.apiVersion,
    kind: 'JoinConfiguration',
    discovery: { file: { kubeConfigPath } },
    nodeRegistration: {
      name: host.name,
      criSocket: byName['container-runtime-endpoint'] ?? (await criSocketOf(joining)),
      // Taints under node.kubernetes.io/ are left out, because Kubernetes sets them itself, for example while a node is drained.
      taints: (node.spec?.taints ?? []).filter(({ key }) => !key.startsWith('node.kubernetes.io/')),
      kubeletExtraArgs: kubeadm.extraArgs === 'mapping' ? byName : flags,
    },
    controlPlane: {
      localAPIEndpoint: { advertiseAddress: host.address, bindPort: topology.cluster.apiPort },
    },
    ...(folder !== undefined && { patches: { directory: folder } }),
  });
}

/** Finds the node's CRI socket. Without an explicit socket, kubeadm searches for a container runtime, and fails if it finds two. */
async function criSocketOf({ host, node }: JoiningNode): Promise<string> {
  const { stdout } = await host.run(['sh', '-euc', PRINT_CRI_SOCKET_SCRIPT]);
  const socket =
    stdout.split('\n').find(Boolean) ??
    node.metadata?.annotations?.['kubeadm.alpha.kubernetes.io/cri-socket'];
  if (socket !== undefined) return socket;
  throw new EnvironmentError(`cannot tell which container runtime kubelet on ${host.name} uses`, {
    hint: `set containerRuntimeEndpoint in ${KUBELET_CONFIG_PATH}`,
  });
}

/** @returns the reasons why the node could not join again, in the form that `MaintenanceOperation.obstacles` returns */
export async function joinObstacles(joining: JoiningNode): Promise<readonly string[]> {
  const { topology, host, input } = joining;
  if (input.config.certificatesDir !== PKI_FOLDER)
    return [
      `kubeadm-config has the certificates in ${input.config.certificatesDir} instead of ${PKI_FOLDER}`,
    ];
  const etcd = stackedEtcdPrograms(topology, host.name);
  const found = await Promise.all([
    // admin.conf stands in for the discovery file, because kubeadm checks only that the file exists.
    findObstaclesOnHost(
      host,
      joinCheckScript(joining),
      await joinConfiguration(joining, KUBEADM_ADMIN_KUBECONFIG),
    ),
    findLostSettings(host, etcd, input),
    etcd.length > 0 ? etcdImageObstacles(joining) : [],
    bootstrapTokenObstacles(host),
    certificateNameObstacles(joining),
  ]);
  return found.flat();
}

/** Returns a script that prints each reason why kubeadm join would fail. The script reads the JoinConfiguration from its standard input. */
function joinCheckScript({ topology, host, input }: JoiningNode): string {
  const endpoint = controlPlaneEndpointUrl(topology, input.config);
  const name = endpoint.hostname.replaceAll(/[[\]]/g, '');
  const isApiserverPort = Number(endpoint.port || 443) === topology.cluster.apiPort;
  const rights = [
    'get configmaps/kubeadm-config',
    `get configmaps/${input.kubeletMap.name}`,
    'create certificatesigningrequests',
    'create certificatesigningrequests --subresource nodeclient',
  ];
  const kubectl = `kubectl --kubeconfig ${KUBEADM_ADMIN_KUBECONFIG} --request-timeout 10s -n kube-system`;
  return `last() { echo "$1" | grep -v 'stack trace' | tail -n 1; }
answer=$(cat | kubeadm config migrate --old-config /dev/stdin 2>&1) || echo "could not join, because kubeadm rejects the configuration: $(last "$answer")"
is_own() { getent ahosts "$1" | cut -d ' ' -f 1 | grep -qxE ${shellQuote([`${host.address}|127\\..*|::1`])}; }
${isApiserverPort ? `! is_own ${shellQuote([name])} || echo "could not join, because controlPlaneEndpoint is its own apiserver"` : ''}
endpoint=${shellQuote([endpoint.origin])}
answer=$(${kubectl} --server "$endpoint" get --raw /version 2>&1) || { echo "cannot use the API at $endpoint: $(last "$answer")"; exit; }
for right in ${shellQuote(rights)}; do
  answer=$(${kubectl} --server "$endpoint" auth can-i $right ${IMPERSONATE_TOKEN_FLAGS} --as-group system:authenticated 2>&1) ||
    echo "could not join, because bootstrap tokens may not $right: $(last "$answer")"
done`;
}

async function bootstrapTokenObstacles(host: Host): Promise<readonly string[]> {
  const { words } = await readStaticPodManifest(host, 'kube-apiserver');
  const isEnabled = words.some((word) => /^--enable-bootstrap-token-auth(=true)?$/.test(word));
  return isEnabled ? [] : [`${host.name} could not join, because the apiserver accepts no bootstrap tokens`];
}

/**
 * Reports an obstacle if the node would get a different etcd image. The node might be unable to pull that image, or the new version might
 * be unable to join the other members.
 */
async function etcdImageObstacles({ host, input }: JoiningNode): Promise<readonly string[]> {
  const [running] = (await readStaticPodManifest(host, 'etcd')).images;
  const argv = ['sh', '-c', 'cat | kubeadm config images list --config /dev/stdin'];
  const { stdout } = await host.run(argv, { stdin: input.text });
  const next = stdout.split('\n').find((image) => /\/etcd:/.test(image));
  if (next === running || input.patches.textFor('etcd').includes(running ?? 'image')) return [];
  return [
    `etcd on ${host.name} would get the image ${next ?? 'that kubeadm chooses'} instead of ${running ?? 'its own'} ` +
      '(set imageRepository and imageTag of etcd.local in kubeadm-config)',
  ];
}

/** Reports names that were added to the apiserver's certificate by hand, and that a new certificate would lack. */
async function certificateNameObstacles({
  topology,
  host,
  input: { config },
}: JoiningNode): Promise<readonly string[]> {
  const { subjectAltName = '' } = new X509Certificate(await host.download(`${PKI_FOLDER}/apiserver.crt`));
  const family = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4');
  const keptNames = [
    ...config.certSANs,
    ...[host.name, host.address, controlPlaneEndpointUrl(topology, config).hostname.replaceAll(/[[\]]/g, '')],
    ...['', '.default', '.default.svc', `.default.svc.${config.dnsDomain}`].map((end) => `kubernetes${end}`),
  ].map((name) => name.toLowerCase());
  // BlockList is used as a set of addresses, because it matches an address regardless of its notation.
  const addresses = new BlockList();
  for (const name of keptNames.filter(isIP)) addresses.addAddress(name, family(name));
  for (const [network = '', bits] of config.serviceSubnet.split(',').map((subnet) => subnet.split('/')))
    addresses.addSubnet(network, Number(bits), family(network));
  const lost = [...subjectAltName.matchAll(/(?:DNS|IP Address):([^,\s]+)/g)]
    .map(([, name = '']) => name.toLowerCase())
    .filter((name) => !(isIP(name) ? addresses.check(name, family(name)) : keptNames.includes(name)));
  if (lost.length === 0) return [];
  return [
    `the apiserver's certificate on ${host.name} would lose ${lost.join(', ')} (add what is missing to apiServer.certSANs in kubeadm-config)`,
  ];
}
