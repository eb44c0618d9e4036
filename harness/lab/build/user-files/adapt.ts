// Decides when each of the user's files goes to its host, and adapts the few files that a lab cannot take as they are.
import { stringify } from 'yaml';
import { asMappingList } from '../../../config/kube-vip/mappings.ts';
import { readUserFileContent, type UserFileContent } from '../../../config/lab-files/folders.ts';
import {
  userFilesOn,
  userStaticPodOf,
  userStaticPods,
  type UserStaticPod,
} from '../../../config/lab-files/host-files.ts';
import { mergeKubeadmSettings } from '../../../config/lab-files/kubeadm-documents.ts';
import { CONFIG_PATH_BY_PROGRAM } from '../../../config/lab-files/programs.ts';
import { LocatedYaml, valueAtPath } from '../../../config/located-yaml.ts';
import { isMapping } from '../../../config/yaml-documents.ts';
import { type HostPlan, vipCandidateHosts } from '../../../domain/description.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import type { KubernetesProfile } from '../../images/profiles/profile.ts';
import { kubeletLayers } from '../kubeadm-layers.ts';

/** A static pod of keepalived or kube-vip must wait for its turn, and kubeadm would overwrite the files that it writes itself. */
export type LayingTime = 'first' | 'with the VIP' | 'after kubeadm' | 'never';

export interface FileForHost extends UserFileContent {
  readonly path: string;
  readonly source: string;
  readonly when: LayingTime;
  /** What the lab changes or leaves out, and why. */
  readonly override?: string;
}

const KUBELET_CONFIG_PATH = '/var/lib/kubelet/config.yaml';
export const KUBEADM_MANIFEST_PATTERN =
  /^\/etc\/kubernetes\/manifests\/(kube-apiserver|kube-controller-manager|kube-scheduler|etcd)\.yaml$/;

const LEFT_OUT_FILES: readonly (readonly [paths: RegExp, reason: string])[] = [
  [/^\/etc\/(hostname|resolv\.conf|nsswitch\.conf|fstab|machine-id)$/, 'the lab sets this itself'],
  [/^\/etc\/containerd\/config\.toml$/, 'containerd needs other settings inside a container'],
  [/^\/etc\/kubernetes\/[\w-]*(admin|kubelet|scheduler|manager)\.conf$/, 'a lab has its own credentials'],
];

export function filesForHost(
  topology: DescribedTopology,
  plan: HostPlan,
  profile: KubernetesProfile,
): readonly FileForHost[] {
  const { userFiles, kubeVip } = topology;
  // What the user's commands have left is in place already.
  if (!userFiles || topology.provision) return [];
  const pods = userStaticPods(topology, plan.name);
  const vipPod = vipCandidateHosts(topology).includes(plan)
    ? userStaticPodOf(topology, plan.name, kubeVip ? 'kube-vip' : 'keepalived')
    : undefined;
  return Object.entries(userFilesOn(topology, plan.name)).map(([path, file]): FileForHost => {
    const isKubeadms =
      KUBEADM_MANIFEST_PATTERN.test(path) ||
      /^\/var\/lib\/kubelet\/(config\.yaml|kubeadm-flags\.env)$/.test(path);
    const when = isKubeadms ? 'after kubeadm' : path === vipPod?.path ? 'with the VIP' : 'first';
    const given: FileForHost = { path, source: file.source, when, ...readUserFileContent(userFiles, file) };
    const [, reason] = LEFT_OUT_FILES.find(([paths]) => paths.test(path)) ?? [];
    if (reason !== undefined) return { ...given, when: 'never', override: `left out, because ${reason}` };
    // The provider adds the names in this file to its own.
    if (path === '/etc/hosts') return { ...given, when: 'never' };
    if (given.link !== undefined) return given;
    if (path === KUBELET_CONFIG_PATH) return withLabKubeletSettings(given, profile);
    if (path === CONFIG_PATH_BY_PROGRAM.nginx && !userStaticPodOf(topology, plan.name, 'nginx'))
      return withStreamModule(given);
    const pod = pods.find((one) => one.path === path);
    return pod ? withoutPulls(given, pod) : given;
  });
}

/** Most builds of nginx have the module built in, but Debian's must load it. The addition is on the first line, so that line numbers stay. */
function withStreamModule(file: FileForHost): FileForHost {
  if (/modules-enabled|ngx_stream_module/.test(file.content.toString())) return file;
  const content = Buffer.concat([Buffer.from('load_module modules/ngx_stream_module.so; '), file.content]);
  return {
    ...file,
    content,
    override: "it also loads the stream module, which Debian's nginx has not built in",
  };
}

function withLabKubeletSettings(file: FileForHost, profile: KubernetesProfile): FileForHost {
  const context = { what: 'KubeletConfiguration', hint: 'kubelet would not start with this file' };
  const { value } = new LocatedYaml(file.content.toString(), file.source, context);
  const merged = mergeKubeadmSettings(isMapping(value) ? value : {}, kubeletLayers(profile, true).required);
  const override = 'the settings for cgroups, swap, eviction and reserved resources';
  return { ...file, content: Buffer.from(stringify(merged, { version: '1.1' })), override };
}

function withoutPulls(file: FileForHost, { document }: UserStaticPod): FileForHost {
  const pod = structuredClone(document.value);
  const pulling = ['initContainers', 'containers']
    .flatMap((key) => asMappingList(valueAtPath(pod, ['spec', key])))
    .filter(({ image, imagePullPolicy }) => {
      const isPinned = /[:@](?!latest$)[^/]+$/.test(String(image));
      return (imagePullPolicy ?? (isPinned ? 'IfNotPresent' : 'Always')) === 'Always';
    });
  if (pulling.length === 0) return file;
  for (const container of pulling) Object.assign(container, { imagePullPolicy: 'IfNotPresent' });
  // Kubernetes reads YAML 1.1, in which words such as "on" need quotes.
  const content = Buffer.from(stringify(pod, { version: '1.1' }));
  return { ...file, content, override: 'imagePullPolicy, because a lab reaches no registry' };
}
