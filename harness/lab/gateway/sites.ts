// The sites and addresses that the gateway may contact.
import ipaddr from 'ipaddr.js';

/** The usual download sites. A name with "*." stands for all names below it. A site to which one of these leads needs no entry. */
export const USUAL_SITES: readonly string[] = [
  // Packages of distributions.
  '*.debian.org archive.ubuntu.com *.archive.ubuntu.com security.ubuntu.com ports.ubuntu.com keyserver.ubuntu.com',
  'launchpad.net api.launchpad.net ppa.launchpad.net ppa.launchpadcontent.net',
  'dl.rockylinux.org download.rockylinux.org mirrors.rockylinux.org',
  'repo.almalinux.org mirrors.almalinux.org mirror.stream.centos.org mirrors.centos.org vault.centos.org',
  'dl.fedoraproject.org download.fedoraproject.org mirrors.fedoraproject.org cdn-ubi.redhat.com yum.oracle.com download.opensuse.org',
  // Kubernetes, its distributions and its runtimes.
  'dl.k8s.io cdn.dl.k8s.io pkgs.k8s.io prod-cdn.packages.k8s.io packages.cloud.google.com storage.googleapis.com download.docker.com',
  'get.docker.com get.k3s.io update.k3s.io get.rke2.io update.rke2.io rpm.rancher.io get.k0s.sh docs.k0sproject.io kube-vip.io',
  // Source code and releases.
  'github.com api.github.com codeload.github.com *.githubusercontent.com gitlab.com',
  // Charts and manifests.
  '*.github.io get.helm.sh packages.buildkite.com helm.cilium.io docs.tigera.io docs.projectcalico.org',
  'charts.jetstack.io charts.bitnami.com charts.longhorn.io releases.rancher.com',
  // Python and Ansible.
  'pypi.org pypi.python.org files.pythonhosted.org bootstrap.pypa.io galaxy.ansible.com',
  // Container images.
  'registry.k8s.io k8s.gcr.io gcr.io mirror.gcr.io docker.io registry-1.docker.io index.docker.io quay.io ghcr.io public.ecr.aws',
].flatMap((line) => line.split(' '));

/** gpg asks a keyserver on a port of its own. Any other usual site has only the ports of HTTP and HTTPS. */
export function isUsualSite({ host, hostname, port }: URL): boolean {
  return host === 'keyserver.ubuntu.com:11371' || (port === '' && isAmong(USUAL_SITES, hostname));
}

export function isAmong(sites: readonly string[], hostname: string): boolean {
  return sites.some((site) => (site.startsWith('*.') ? hostname.endsWith(site.slice(1)) : hostname === site));
}

/** Clouds have services for their own machines at these addresses, although they are in no private range. */
const CLOUD_NETWORKS = ['168.63.129.16/32', '192.0.0.0/24'].map((cidr) => ipaddr.parseCIDR(cidr));

/** Machines without internet access often reach their mirrors through the ranges that ipaddr.js calls reserved. */
export function isPublicAddress(address: string): boolean {
  const parsed = ipaddr.process(address);
  if (parsed.kind() === 'ipv6') return parsed.range() === 'unicast';
  return (
    ['unicast', 'reserved'].includes(parsed.range()) && !CLOUD_NETWORKS.some((cidr) => parsed.match(cidr))
  );
}
