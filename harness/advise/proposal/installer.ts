// What the text of an installer says about the hosts that it needs.
import { FILL_IN } from '../../config/open-values.ts';
import type { Evidence } from './endpoint.ts';
import type { SourceTree } from './source-tree.ts';

export const CREATES_CLUSTER_PATTERN =
  /kubeadm\b[^\n]{0,40}\s+init\b|get\.(k3s|rke2)\.io|get\.k0s\.sh|\bk0s(ctl)? (install|apply)|\b(k3s|rke2)[ -]server\b|install microk8s|kube-apiserver\.service|kubernetes_sigs\.kubespray/;
export const SERVES_ENDPOINT_PATTERN = /keepalived|kube-vip|haproxy/;
const INSTALLS_KUBERNETES_PATTERN =
  /pkgs\.k8s\.io|(apt|yum)\.kubernetes\.io|packages\.cloud\.google\.com|\/kubernetes(-new)?\/(yum|apt|core)|dl\.k8s\.io|kubernetes-release|kubernetes-server-linux|\b(install|name:|pkg:)[^\n]*\b(kubelet\W[^\n]*kubeadm|kubeadm\W[^\n]*kubelet)|\bapt: name=[^\n]*kubeadm|^\s*- ["']?kubeadm\b[^ ]*$|\b(k3s|rke2|k0s|microk8s|kubespray)|kube-apiserver\.service/m;
const MAKES_MACHINES_PATTERN =
  /^resource "(aws_instance|aws_launch_\w+|\w+_(vm|vm_qemu|virtual_machine\w*|domain|server|droplet|compute_instance\w*))"|\b(proxmox_kvm|vmware_guest|ec2_instance|hcloud_server|community\.libvirt\.virt|community\.general\.terraform):|\b(virt-install|multipass launch|qm (create|clone)|ec2 run-instances|compute instances create|az vm create|terraform apply)\b/m;

export function mentions(tree: SourceTree, files: readonly string[], pattern: RegExp): string | undefined {
  return files.find((file) => pattern.test(tree.code(file)));
}

/** Returns a file that creates virtual machines. */
export function findMachineMaker(tree: SourceTree, files: readonly string[]): string | undefined {
  return mentions(tree, files, MAKES_MACHINES_PATTERN);
}

const UBUNTU_RELEASES: Readonly<Record<string, string>> = {
  focal: '20.04',
  jammy: '22.04',
  noble: '24.04',
  resolute: '26.04',
};
const DEBIAN_RELEASES: Readonly<Record<string, string>> = {
  bullseye: '11',
  bookworm: '12',
  trixie: '13',
};

/** `init` proposes only these systems. The scheduled workflow builds an installer on each. */
export const PROPOSED_SYSTEMS: readonly string[] = [
  ...['11', '12', '13'].map((release) => `debian:${release}`),
  ...['20.04', '22.04', '24.04', '26.04'].map((release) => `ubuntu:${release}`),
  ...['8', '9'].map((release) => `rockylinux:${release}`),
  ...['8', '9', '10'].map((release) => `almalinux:${release}`),
  ...['9', '10'].map((release) => `quay.io/centos/centos:stream${release}`),
];

/** Returns the container image of the system in a box such as bento/ubuntu-22.04. */
function imageOfBox(box: string): string | undefined {
  const name = box.toLowerCase();
  const named = (releases: Readonly<Record<string, string>>): string | undefined =>
    Object.entries(releases).find(([one]) => name.includes(one))?.[1];
  const ubuntu = /ubuntu\D*(\d\d)\.?(04|10)/.exec(name)?.slice(1).join('.') ?? named(UBUNTU_RELEASES);
  const debian = /debian\D?(1\d)/.exec(name)?.[1] ?? named(DEBIAN_RELEASES);
  const [, family, major] = /(rocky|alma|centos)\D*(\d+)/.exec(name) ?? [];
  if (ubuntu !== undefined) return `ubuntu:${ubuntu}`;
  if (debian !== undefined) return `debian:${debian}`;
  if (family === 'centos') return `quay.io/centos/centos:stream${major}`;
  return family && `${family}linux:${major}`;
}

/**
 * Returns the image for blank hosts, or undefined if the installer expects hosts that have Kubernetes.
 * @param text all that the installer runs
 * @param boxes those of a Vagrantfile
 */
export function chooseOs(text: string, boxes: readonly string[] = []): Evidence | undefined {
  if (!INSTALLS_KUBERNETES_PATTERN.test(text) || !CREATES_CLUSTER_PATTERN.test(text)) return undefined;
  const [box, another] = new Set(boxes);
  if (box !== undefined) {
    const image = another === undefined ? PROPOSED_SYSTEMS.find((one) => one === imageOfBox(box)) : undefined;
    return {
      value: image ?? FILL_IN,
      source: `${image ? 'like' : 'a current container image like'} the box ${[...new Set(boxes)].join(' or ')}`,
    };
  }
  const [hasApt, hasYum] = [/\bapt(-get|_\w+)?[ :]/, /\b(yum|dnf)(_\w+)?[ :]/].map((one) => one.test(text));
  const assumed = (value: string, why: string): Evidence => ({
    value,
    source: `assumed, because the installer ${why}; name the system of your hosts`,
  });
  if (hasYum && !hasApt) return assumed('rockylinux:9', 'uses yum or dnf');
  const isUbuntu = text.includes('linux/ubuntu') && !text.includes('linux/debian');
  return isUbuntu
    ? assumed('ubuntu:24.04', 'has package sources for Ubuntu')
    : assumed('debian:12', 'brings Kubernetes');
}
