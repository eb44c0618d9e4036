// Selects the configurations of keepalived, HAProxy and nginx that belong to a control plane. A repository also has web servers, and
// files that only make sense as includes.
import { basename, dirname, resolve } from 'node:path';
import type { BalancerFile } from '../../domain/balancer.ts';
import { filesEmbeddedInYaml, filesInHereDocuments } from '../embedded-files.ts';
import { isApiBackend } from '../haproxy/api-backends.ts';
import { readHaproxyFile } from '../haproxy/haproxy-file.ts';
import { readKeepalivedConfFiles } from '../keepalived/keepalived-files.ts';
import type { IncludeReader } from '../keepalived/keepalived-lines.ts';
import { createLocalFileReaders } from '../keepalived/keepalived-scripts.ts';
import type { YamlFile } from '../kube-vip/manifests.ts';
import { readNginxFile } from '../nginx/nginx-file.ts';
import { templateError } from '../placeholders.ts';
import { rejectUnusualSpaces } from '../user-file.ts';
import { programsInText } from './evidence.ts';
import type { InputFile, InputFiles } from './input-files.ts';

export interface TextFile {
  readonly file: string;
  readonly text: string;
}

export interface LoadedFiles {
  readonly inputs: InputFiles;
  readonly files: readonly InputFile[];
  readonly yaml: readonly YamlFile[];
}

const USUAL_FILE_NAMES = { keepalived: 'keepalived.conf', haproxy: 'haproxy.cfg', nginx: 'nginx.conf' };
const BALANCER_READERS = [
  ['haproxy', 'HAProxy', readHaproxyFile],
  ['nginx', 'nginx', readNginxFile],
] as const;

/** Returns the whole files with this syntax, followed by the files that are embedded in YAML and in scripts. */
function textsWithSyntax(
  { files, yaml }: LoadedFiles,
  syntax: keyof typeof USUAL_FILE_NAMES,
): readonly (TextFile & { readonly isWhole?: true })[] {
  const name = USUAL_FILE_NAMES[syntax];
  return [
    ...files.flatMap((one) =>
      one.syntax === syntax ? { file: one.file, text: one.mark + one.text, isWhole: true as const } : [],
    ),
    ...yaml.flatMap(({ file, documents }) =>
      documents.flatMap((one) => filesEmbeddedInYaml(one, name)).map((text) => ({ file, text })),
    ),
    ...files.flatMap(({ file, text, syntax: outer }) =>
      outer === 'script' ? filesInHereDocuments(text, name).map((inner) => ({ file, text: inner })) : [],
    ),
  ];
}

/** @returns the configurations, and in `included` the absolute paths of the files that they include */
export function findKeepalivedConfs(loaded: LoadedFiles): {
  readonly confs: readonly TextFile[];
  readonly included: ReadonlySet<string>;
} {
  const { inputs, files } = loaded;
  const scripts = files.filter(({ syntax }) => syntax === 'script');
  const included = new Set<string>();
  const confs = textsWithSyntax(loaded, 'keepalived').flatMap(({ file, text, isWhole }) =>
    inputs
      .attempt(file, ['keepalived'], () => {
        // holdfast's parser would skip such a character, but keepalived reads it as part of a word.
        if (isWhole) rejectUnusualSpaces(text, file);
        const isUsed = hasVrrpInstance({ file, text }, scripts, included) || inputs.isNamed(file);
        // A main file without instances stays, because the file with its instances may be missing.
        return isUsed || /^\s*include/m.test(text) ? [{ file, text }] : [];
      })
      .flat(),
  );
  return {
    confs: confs.filter(({ file }) => inputs.isNamed(file) || !included.has(resolve(file))),
    included,
  };
}

/** @throws UsageError if the file cannot be parsed */
function hasVrrpInstance(
  { file, text }: TextFile,
  scripts: readonly TextFile[],
  included: Set<string>,
): boolean {
  const readers = createLocalFileReaders(file, scripts);
  const readInclude: IncludeReader = function* (...include) {
    for (const one of readers.readInclude(...include)) {
      included.add(resolve(one.file));
      yield one;
    }
  };
  try {
    const conf = { file, text, host: basename(file), address: '0.0.0.0', mayBeTemplate: true } as const;
    return readKeepalivedConfFiles([{ ...conf, ...readers, readInclude }]).vrrp.length > 0;
  } catch (thrown) {
    throw templateError(file, text) ?? thrown;
  }
}

/**
 * A balancer in a folder counts if it serves or mentions the API. One beside a keepalived.conf counts too, because it probably serves the
 * VIP, even if holdfast does not recognise the backend. A template that only mentions the API is left out, and thus reported as unread.
 */
export function findBalancers(loaded: LoadedFiles, keepalived: readonly TextFile[]): readonly BalancerFile[] {
  const { inputs } = loaded;
  return BALANCER_READERS.flatMap(([syntax, program, read]) =>
    textsWithSyntax(loaded, syntax).flatMap(({ file, text, isWhole }) => {
      const programs = programsInText(file, text).filter((one) => one === program);
      const isBesideVip = keepalived.some((conf) => dirname(conf.file) === dirname(file));
      const isRelevant = ({ backends, httpProxies, templateLine }: BalancerFile): boolean =>
        inputs.isNamed(file) ||
        httpProxies !== undefined ||
        (programs.length > 0 && templateLine === undefined) ||
        backends.some((one) => isBesideVip || isApiBackend(one));
      return inputs
        .attempt(file, programs, () => {
          if (isWhole) rejectUnusualSpaces(text, file);
          return read({ file, text });
        })
        .filter(isRelevant);
    }),
  );
}
