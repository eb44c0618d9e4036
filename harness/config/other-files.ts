// Recognises cluster files that holdfast does not check, so that a message can name the kind of file and suggest an alternative.
import { isMapping } from './yaml-documents.ts';

export interface UnsupportedFile {
  /** The kind of file, such as "a kubeconfig". */
  readonly what: string;
  readonly hint: string;
}

export const SUPPORTED_FILES_HINT =
  'holdfast reads topologies, and files of keepalived, HAProxy, nginx, kube-vip, kubeadm, k3s, RKE2, Talos and k0s';
const LINT_RUNNING_CLUSTER_HINT = 'check the running cluster instead: holdfast lint --context <name>';

/**
 * @param values the file's parsed YAML documents, if it has any
 * @returns undefined if the file is not recognised, which includes topologies
 */
export function identifyUnsupportedFile(
  file: string,
  values: readonly unknown[],
): UnsupportedFile | undefined {
  const documents = values.filter(isMapping);
  const keys = documents.flatMap((one) => Object.keys(one));
  const kinds = [...new Set(documents.flatMap(({ kind }) => (typeof kind === 'string' ? kind : [])))];
  if (keys.includes('contexts'))
    return { what: 'a kubeconfig', hint: `check its cluster: holdfast lint --kubeconfig ${file}` };

  if (kinds.length > 0) {
    const render = kinds.includes('Kustomization') ? 'kubectl kustomize' : 'helm template';
    const isRecipe = kinds.some((kind) => /^(Helm|Kustomization|Application)/.test(kind));
    const hint = isRecipe
      ? `pass what ${render} makes of it`
      : `${SUPPORTED_FILES_HINT}; or ${LINT_RUNNING_CLUSTER_HINT}`;
    return {
      what: `a Kubernetes manifest (${kinds.slice(0, 5).join(', ')}) without settings of kube-vip`,
      hint,
    };
  }
  if (keys.some((key) => /^(kube_|loadbalancer_apiserver)/.test(key)))
    return {
      what: 'a file with variables of Ansible',
      hint: `pass the files that it writes to the hosts, or ${LINT_RUNNING_CLUSTER_HINT}`,
    };
  return undefined;
}
