// Deploys the cluster DNS on the control-plane nodes, as a Deployment or a DaemonSet, depending on the topology (design document, chapter
// 3.3.7).
import { readFile } from 'node:fs/promises';
import ipaddr from 'ipaddr.js';
import { stringify } from 'yaml';
import type { Cluster } from '../../../cluster/cluster.ts';
import { commandInProbePod, type PodResolver } from '../../../cluster/probe-pods.ts';
import { kubernetesNodeHosts, type DnsVariant, hostsWithRole } from '../../../domain/description.ts';
import { type DescribedTopology, requireDescribedTopology } from '../../../domain/topology/topology.ts';
import type { Host } from '../../../hosts/host.ts';
import { waitFor } from '../../../util/wait.ts';
import { kubectl, runOnEachHost, type LabStepContext } from '../context.ts';

const MANIFESTS_FOLDER = new URL('../../../../fixtures/manifests/', import.meta.url);
/** The cluster IP that is written in fixtures/manifests/kube-dns.yaml. */
const DNS_ADDRESS_IN_MANIFEST = '10.96.0.10';
/** A lab with the user's files probes DNS at the default interval, as kubeadm's CoreDNS is probed. */
const QUICK_PROBE_IN_MANIFEST = / *periodSeconds: 1\n/;
const COREFILE = new URL('../../../../fixtures/images/coredns/Corefile', import.meta.url);
const DOMAIN_IN_COREFILE = 'cluster.local';
const KUBE_SYSTEM_FLAGS = ['--namespace', 'kube-system'];

/** Unless the pods have shown another, this is the tenth address of the service network, which kubeadm configures as clusterDNS. */
export function dnsAddress({ serviceNetwork, dnsAddress: found }: DescribedTopology): string {
  if (found !== undefined) return found;
  const octets = ipaddr.IPv4.networkAddressFromCIDR(serviceNetwork).toByteArray();
  return octets.map((octet, index) => (index === 3 ? octet + 10 : octet)).join('.');
}

/**
 * Switches an existing cluster to another DNS variant: deploys the variant, waits until it answers on every worker, and then removes the
 * previous variant. The operation is idempotent.
 */
export async function switchDnsVariant(
  { testbed: lab, topology }: Cluster,
  variant: DnsVariant,
): Promise<void> {
  const place = {
    lab,
    topology: { ...requireDescribedTopology(topology), dns: variant },
    signal: new AbortController().signal,
  };
  if (variant !== 'none') {
    await deployDns(place);
    await verifyDns(place);
  }
  await removeDns(place, variant);
}

/** The image has the Corefile for the default domain. Another domain needs its own, in a ConfigMap. */
async function withDomain(manifests: string, domain: string): Promise<string> {
  if (domain === DOMAIN_IN_COREFILE) return manifests;
  const Corefile = (await readFile(COREFILE, 'utf8')).replace(DOMAIN_IN_COREFILE, domain);
  const metadata = { name: 'kube-dns', namespace: 'kube-system' };
  const mounting = manifests
    .replace(/^( *)containers:$/m, '$1volumes: [{ name: config, configMap: { name: kube-dns } }]\n$&')
    .replace(
      /^( *)image: .*$/m,
      '$&\n$1volumeMounts: [{ name: config, mountPath: /Corefile, subPath: Corefile }]',
    );
  return `${stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { Corefile } })}---\n${mounting}`;
}

export async function deployDns(context: LabStepContext): Promise<void> {
  const { topology } = context;
  const { dnsDomain = DOMAIN_IN_COREFILE } = topology;
  const variant = topology.dns ?? 'none';
  const manifests = await Promise.all(
    ['kube-dns.yaml', `kube-dns-${variant}.yaml`].map((name) =>
      readFile(new URL(name, MANIFESTS_FOLDER), 'utf8'),
    ),
  );
  const address = dnsAddress(topology);
  const stdin = (await withDomain(manifests.join('---\n'), dnsDomain))
    .replace(`clusterIP: ${DNS_ADDRESS_IN_MANIFEST}`, `clusterIP: ${address}`)
    .replace(/replicas: \d+/, `replicas: ${hostsWithRole(topology, 'master').length}`)
    .replace(QUICK_PROBE_IN_MANIFEST, topology.userFiles ? '' : '$&');
  await kubectl(context, ['apply', '--filename', '-'], { stdin });
}

/** Resolves when every kube-proxy has rules for the DNS pods, and pods on every node get answers. */
export async function verifyDns(context: LabStepContext): Promise<void> {
  const { topology, signal } = context;
  const { dnsDomain = DOMAIN_IN_COREFILE, dns = 'none' } = topology;
  const address = dnsAddress(topology);
  const kubeDns = `${dns}/kube-dns`;
  await kubectl(context, [...KUBE_SYSTEM_FLAGS, 'rollout', 'status', '--timeout=90s', kubeDns]);
  await awaitKubeProxyDnsRules(context);
  await runOnEachHost(context, hostsWithRole(topology, 'node'), (host) =>
    waitFor(`DNS from a pod on ${host.name}`, { timeoutMs: 20_000, signal }, async () => {
      const failure = await lookUpFromPod(host, { address, domain: dnsDomain }, signal);
      return failure === undefined ? { done: undefined } : { missing: `${address} answered ${failure}` };
    }),
  );
}

/** Asks for the Service "kubernetes" from the probe pod of a host. Returns the error's code, or undefined if the name server answers. */
export async function lookUpFromPod(
  host: Host,
  { address, domain }: PodResolver,
  signal: AbortSignal,
): Promise<string | undefined> {
  const script = `const resolver = new (require('node:dns').promises.Resolver)({ timeout: 1000, tries: 1 });
resolver.setServers([process.argv[1]]);
resolver.resolve4(process.argv[2]).catch((error) => console.log(error.code));`;
  const argv = commandInProbePod(['node', '-e', script, address, `kubernetes.default.svc.${domain}`]);
  return (await host.run(argv, { timeoutMs: 30_000, signal })).stdout.trim() || undefined;
}

/**
 * Waits until every kube-proxy has rules for the new DNS pods. After a control-plane node loses power, the kube-proxies that were connected
 * to it miss all changes for about 58 s. If the old pods were removed in that time, their nodes would have no working DNS.
 */
async function awaitKubeProxyDnsRules(context: LabStepContext): Promise<void> {
  const { topology, signal } = context;
  const podAddresses = ['--output', 'jsonpath={.items[*].status.podIP}', '--selector', 'k8s-app=kube-dns'];
  const { stdout } = await kubectl(context, [...KUBE_SYSTEM_FLAGS, 'get', 'pods', ...podAddresses]);
  const addresses = stdout.split(' ').filter(Boolean);
  const limit = { timeoutMs: 90_000, intervalMs: 500, signal };
  await runOnEachHost(context, kubernetesNodeHosts(topology), (host) =>
    waitFor(`rules for the DNS pods on ${host.name}`, limit, async () => {
      const rules = await host.run(['iptables-save', '--table', 'nat'], { timeoutMs: 10_000, signal });
      const missing = addresses.filter((address) => !rules.stdout.includes(`--to-destination ${address}:`));
      return missing.length === 0 ? { done: undefined } : { missing: `none for ${missing.join(', ')}` };
    }),
  );
}

/**
 * Removes every DNS variant except `variantToKeep`, and waits until their pods are gone. With 'none', the DNS is removed completely. The
 * operation is idempotent.
 */
async function removeDns(context: LabStepContext, variantToKeep: DnsVariant): Promise<void> {
  const remove = (words: readonly string[]): Promise<unknown> =>
    kubectl(context, [...KUBE_SYSTEM_FLAGS, 'delete', '--ignore-not-found', '--timeout=100s', ...words]);
  if (variantToKeep !== 'none') {
    const other = variantToKeep === 'deployment' ? 'daemonset' : 'deployment';
    // Foreground deletion waits for the pods. Otherwise kube-proxies might still send requests to terminating pods when the next fault
    // begins.
    await remove(['--cascade=foreground', `${other}/kube-dns`]);
    return;
  }
  // Deletes the pods explicitly: after a power cut the controller manager's garbage collector may miss changes for a minute.
  await remove(['deployments,daemonsets,replicasets,pods', '--selector', 'k8s-app=kube-dns']);
  await remove(['service/kube-dns', 'serviceaccount/kube-dns', 'configmap/kube-dns']);
  await remove(['clusterrole/holdfast:kube-dns', 'clusterrolebinding/holdfast:kube-dns']);
}
