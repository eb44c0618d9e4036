// Recognises files of a cluster that holdfast does not judge, so that it can say what they are and what helps instead.
import type { DistributionName } from '../model/description.ts';
import { distributionNamedIn } from '../model/distributions.ts';
import { isMapping } from './yaml-documents.ts';

export interface OtherFile {
  /** "a configuration of kubeadm" */
  readonly what: string;
  readonly hint: string;
  /** What it tells about the files beside it. */
  readonly distribution?: DistributionName;
}

export const JUDGED_FILES = 'holdfast reads topologies, and files of keepalived, HAProxy, kube-vip and k0s';
const RUNNING = 'check the running cluster instead: holdfast lint --context <name>';
/** Keys of the config.yaml of both. */
const RANCHER =
  /^(server|(agent-)?token(-file)?|tls-san|cluster-(init|cidr)|write-kubeconfig-mode|node-(name|ip|taint|label)|cni|disable(-[\w-]+)?|(etcd|kube[\w-]*)-arg|flannel-backend|etcd-snapshot-[\w-]+)\+?$/;

/** @param values its YAML documents, if it has any. @returns undefined for what may be a topology, and for anything unknown */
export function otherFile(file: string, text: string, values: readonly unknown[]): OtherFile | undefined {
  const documents = values.filter(isMapping);
  const keys = documents.flatMap((one) => Object.keys(one));
  const kinds = [...new Set(documents.flatMap(({ kind }) => (typeof kind === 'string' ? kind : [])))];
  const ofDistribution = (distribution: DistributionName, name: string = distribution): OtherFile => ({
    what: `a configuration of ${name}`,
    hint: RUNNING,
    distribution,
  });
  if (documents.some(({ apiVersion }) => String(apiVersion).startsWith('kubeadm.k8s.io/')))
    return ofDistribution('kubeadm', `kubeadm (${kinds.join(', ')})`);
  if (
    keys.includes('machine') ||
    keys.includes('talosVersion') ||
    (keys.includes('cluster') && kinds.length === 0)
  )
    return ofDistribution('Talos');
  if (keys.includes('contexts'))
    return { what: 'a kubeconfig', hint: `check its cluster: holdfast lint --kubeconfig ${file}` };

  if (kinds.length > 0) {
    const render = kinds.includes('Kustomization') ? 'kubectl kustomize' : 'helm template';
    const isRecipe = kinds.some((kind) => /^(Helm|Kustomization|Application)/.test(kind));
    const hint = isRecipe ? `pass what ${render} makes of it` : `${JUDGED_FILES}; or ${RUNNING}`;
    return {
      what: `a Kubernetes manifest (${kinds.slice(0, 5).join(', ')}) without settings of kube-vip`,
      hint,
    };
  }
  if (keys.some((key) => RANCHER.test(key)) && !keys.includes('hosts')) {
    const named =
      /:9345\b/.test(text) || keys.includes('cni') ? 'RKE2' : distributionNamedIn(`${file} ${text}`);
    // For what lint asks, both are alike.
    return ofDistribution(named ?? 'k3s', named ?? 'RKE2 or k3s');
  }
  if (keys.some((key) => /^(kube_|loadbalancer_apiserver)/.test(key)))
    return {
      what: 'a file with variables of Ansible',
      hint: `pass the files that it writes to the hosts, or ${RUNNING}`,
    };
  if (
    /^\s*((events|stream|http|server|upstream \S+)\s*\{|(worker_processes|proxy_pass|include) .*;)/m.test(
      text,
    )
  )
    return {
      what: 'a configuration of nginx',
      hint: 'measure its failover instead: holdfast watch, while you restart an apiserver',
    };
  return undefined;
}
