// Lists everything in the user's files that a lab does not take as it is.
import { isDeepStrictEqual } from 'node:util';
import { asMappingList, scalarToString, type YamlMapping } from '../../../config/kube-vip/mappings.ts';
import { userFilesOn } from '../../../config/lab-files/host-files.ts';
import {
  extraArgOf,
  userKubeadmDocuments,
  type KubeadmDocument,
  mergeDocumentsOfKind,
} from '../../../config/lab-files/kubeadm-documents.ts';
import { DEFAULT_CERTIFICATES_DIR } from '../../../config/lab-files/kubeadm-plan.ts';
import { isMapping } from '../../../config/yaml-documents.ts';
import { hostsWithRole } from '../../../domain/description.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import type { KubernetesProfile } from '../../images/profiles/profile.ts';
import { firstMasterPlan } from '../context.ts';
import { initLayers, joinLayers } from '../kubeadm.ts';
import { filesForHost } from './adapt.ts';
import { imagesOfStaticPods, labImageFor } from './pods.ts';

const VOLATILE_FOLDER_PATTERN = /^\/(run|var\/run|tmp)(?=\/)/;
const NO_SECRETS = { bootstrapToken: '', certificateKey: '' };

/** Returns one line for each file that the lab changes. Values are not shown, because they can be secrets. */
export function describeLabOverrides(
  topology: DescribedTopology,
  profile: KubernetesProfile,
): readonly string[] {
  if (!topology.userFiles) return [];
  const first = firstMasterPlan(topology);
  const joining = hostsWithRole(topology, 'master').at(-1) ?? first;
  const layers = [
    ...initLayers(topology, first, profile, NO_SECRETS),
    joinLayers(topology, joining, profile, NO_SECRETS, ''),
  ];
  const documents = userKubeadmDocuments(topology);
  const overrides = [
    ...documents.flatMap(({ kind, file, yaml }) => {
      const keys = overriddenKeys(yaml.value, layers.find((one) => one.kind === kind)?.required ?? {});
      return keys.length > 0 ? `${file}: ${keys.join(', ')} of the ${kind}` : [];
    }),
    ...topology.hosts.flatMap((host) => [
      ...filesForHost(topology, host, profile).flatMap(({ source, override }) =>
        override === undefined ? [] : `${source}: ${override}`,
      ),
      ...imagesOfStaticPods(topology, host.name).flatMap(({ name, at }) => {
        const isOther =
          labImageFor(name, profile) !== undefined && !name.endsWith(`:${profile.kubernetesVersion}`);
        return isOther ? `${at}: the image ${name}, by the lab's release of that program` : [];
      }),
    ]),
  ];
  return [
    ...[...new Set(overrides)].map((text) => `the lab overrides ${text}`),
    ...describeAddedEndpoint(documents),
    ...(topology.certificatesDir === undefined
      ? []
      : [
          `the lab adds ${DEFAULT_CERTIFICATES_DIR} as a link to your certificatesDir, ${topology.certificatesDir}`,
        ]),
    ...describeVolatileFiles(topology),
  ];
}

function describeVolatileFiles(topology: DescribedTopology): readonly string[] {
  const lines = topology.hosts.flatMap(({ name }) =>
    Object.entries(userFilesOn(topology, name)).flatMap(([path, { source }]) => {
      const [folder] = VOLATILE_FOLDER_PATTERN.exec(path) ?? [];
      return folder === undefined ? [] : `${source} lasts only until its host reboots, like all of ${folder}`;
    }),
  );
  return [...new Set(lines)];
}

/** A document may have only a few settings. If it is production's whole document, no second control-plane node could join there. */
function describeAddedEndpoint(documents: readonly KubeadmDocument[]): readonly string[] {
  const { file } = documents.find(({ kind }) => kind === 'ClusterConfiguration') ?? {};
  if (file === undefined || mergeDocumentsOfKind(documents, 'ClusterConfiguration')['controlPlaneEndpoint'])
    return [];
  return [
    `the lab adds the VIP as controlPlaneEndpoint, which ${file} lacks; without it, kubeadm joins no further control-plane node`,
  ];
}

function overriddenKeys(users: unknown, required: YamlMapping): readonly string[] {
  if (!isMapping(users)) return [];
  return Object.entries(required).flatMap(([key, value]) => {
    const given = users[key];
    if (given === undefined || given === null || given === '' || isDeepStrictEqual(given, value)) return [];
    if (key === 'kubernetesVersion' && `v${scalarToString(given)}` === value) return [];
    if (isMapping(value)) return overriddenKeys(given, value).map((inner) => `${key}.${inner}`);
    if (!/extraArgs$/i.test(key)) return key;
    return asMappingList(value)
      .filter(({ name, value: flag }) => (extraArgOf(given, String(name)) ?? flag) !== flag)
      .map(({ name }) => `${key}.${String(name)}`);
  });
}
