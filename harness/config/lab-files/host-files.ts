// Reads the user's files as one host of a lab sees them.
import { posix } from 'node:path';
import type { Description } from '../../domain/description.ts';
import type { UserFile } from '../../domain/topology/user-files.ts';
import { kubernetesScalar } from '../kubernetes-scalars.ts';
import { LocatedYaml, valueAtPath } from '../located-yaml.ts';
import { asMappingList, scalarToString } from '../kube-vip/mappings.ts';
import { readUserFileContent } from './folders.ts';

export const STATIC_POD_FOLDER = '/etc/kubernetes/manifests';
const MAX_LINKS_FOLLOWED = 8;

const STATIC_POD_ERROR_CONTEXT = {
  what: 'static pod',
  readScalar: kubernetesScalar,
  hint: 'kubelet would ignore this file; correct it',
};

export interface TextOnHost {
  /** The absolute path on the host. */
  readonly path: string;
  /** The path in the user's repository. */
  readonly file: string;
  readonly text: string;
  readonly isExecutable?: boolean;
}

export interface UserStaticPod extends TextOnHost {
  readonly document: LocatedYaml;
  readonly containers: readonly { readonly name: string; readonly image: string; readonly words: string }[];
}

type WithUserFiles = Pick<Description, 'userFiles'>;

export function userFilesOn({ userFiles }: WithUserFiles, host: string): Readonly<Record<string, UserFile>> {
  return userFiles && Object.hasOwn(userFiles.hosts, host) ? (userFiles.hosts[host] ?? {}) : {};
}

/** Returns the user's file at this path of a host, or undefined if there is none. Links between the user's files are followed. */
export function readUserText(topology: WithUserFiles, host: string, path: string): TextOnHost | undefined {
  const files = userFilesOn(topology, host);
  let target = path;
  for (let links = 0; links < MAX_LINKS_FOLLOWED; links += 1) {
    const file = Object.hasOwn(files, target) ? files[target] : undefined;
    if (!file || !topology.userFiles) return undefined;
    if (file.link === undefined) {
      const { content, mode } = readUserFileContent(topology.userFiles, file);
      return { path, file: file.source, text: content.toString(), isExecutable: (mode & 0o100) !== 0 };
    }
    target = posix.resolve(posix.dirname(target), file.link);
  }
  return undefined;
}

/** Returns the user's files on a host whose paths match, sorted by path. */
export function readUserTexts(
  topology: WithUserFiles,
  host: string,
  paths: Pick<RegExp, 'test'>,
): readonly TextOnHost[] {
  return Object.keys(userFilesOn(topology, host))
    .filter((path) => paths.test(path))
    .sort()
    .flatMap((path) => readUserText(topology, host, path) ?? []);
}

/** @throws UsageError if a manifest is not YAML, or has no containers */
export function userStaticPods(topology: WithUserFiles, host: string): readonly UserStaticPod[] {
  // kubelet reads every file of the folder whose name does not start with a dot.
  return readUserTexts(topology, host, new RegExp(`^${STATIC_POD_FOLDER}/[^./][^/]*$`)).map((found) => {
    const [document = new LocatedYaml('', found.file, STATIC_POD_ERROR_CONTEXT)] = LocatedYaml.documents(
      found.text,
      found.file,
      STATIC_POD_ERROR_CONTEXT,
    );
    const containers = ['initContainers', 'containers']
      .flatMap((key) => asMappingList(valueAtPath(document.value, ['spec', key])))
      .map(({ name, image, command, args }) => ({
        name: scalarToString(name),
        image: scalarToString(image),
        words: [command, args].flat().map(scalarToString).join(' '),
      }));
    if (containers.length === 0 || containers.some(({ image }) => image === ''))
      throw document.unusable([
        { path: ['spec'], text: 'expected a Pod with containers, each with an image' },
      ]);
    return { ...found, document, containers };
  });
}

/** Returns the user's static pod that runs a program, judging by the names, images and commands of its containers. */
export function userStaticPodOf(
  topology: WithUserFiles,
  host: string,
  program: string,
): UserStaticPod | undefined {
  const named = new RegExp(`(^|[/ -])${program}([:@ -]|$)`);
  return userStaticPods(topology, host).find(({ containers }) =>
    containers.some(({ name, image, words }) =>
      [name, image, words.split(' ')[0] ?? ''].some((one) => named.test(one)),
    ),
  );
}
