// Finds the file and line in the user's repository that has a setting.
import { FILE_SETTINGS, type FileSetting, type SettingPlace } from '../../domain/topology/file-settings.ts';
import type { ReadableUserFiles } from '../../domain/topology/user-files.ts';
import { containsSecret } from '../../util/secrets.ts';
import { truncateMiddle } from '../../util/text.ts';

/** kubeadm's documents configure these programs, unless a file on the host replaces what kubeadm has written. */
const KUBEADM_PROGRAM_PATTERN =
  /^(kubeadm|kubelet|etcd|kube-(apiserver|controller-manager|scheduler|proxy))$/;

/** Reports are published, so a line that only mentions a credential is not quoted either. */
const CREDENTIAL_PATTERN = /pass|secret|token|auth|key|cred|user|header|@|\s-\w*[uHP]\b|[\w+=]{24}/i;
const MAX_QUOTED_LINE_LENGTH = 200;

/** Returns the lines that have the setting, or else the files of its programs. */
export function locateSetting(
  files: ReadableUserFiles,
  { programs, pattern }: FileSetting,
  hosts: readonly string[] = Object.keys(files.hosts),
): SettingPlace {
  const own = [...new Set(hosts.flatMap((host) => filesOfPrograms(files, host, programs)))];
  const documents = programs.some((name) => KUBEADM_PROGRAM_PATTERN.test(name))
    ? files.kubeadm.map(({ source }) => source)
    : [];
  const matches = [...new Set([...own, ...documents])].flatMap((source) => {
    const found = pattern ? matchingLines(files.read(source), pattern) : [];
    return found[0]
      ? { place: `${source}:${found[0].line}`, values: found.flatMap((one) => one.values) }
      : [];
  });
  if (matches.length === 0) return { files: own.length > 0 ? own : documents, values: [] };
  return {
    files: matches.map(({ place }) => place),
    values: [...new Set(matches.flatMap((one) => one.values))],
  };
}

/** Locates every setting that a report may have to name. Settings of programs without a file of the user's are left out. */
export function locateAllSettings(files: ReadableUserFiles): Readonly<Record<string, SettingPlace>> {
  return Object.fromEntries(
    Object.entries(FILE_SETTINGS)
      .map(([name, setting]) => [name, locateSetting(files, setting)] as const)
      .filter(([, place]) => place.files.length > 0),
  );
}

/** Returns the text at each place of the form "path:line", unless that text may hold a secret. */
export function quoteLines(
  { read }: Pick<ReadableUserFiles, 'read'>,
  places: readonly string[],
): Readonly<Record<string, string>> {
  return Object.fromEntries(
    places.flatMap((place) => {
      const [, source, line] = /^(.+):(\d+)$/.exec(place) ?? [];
      const text = source === undefined ? '' : (read(source).split('\n')[Number(line) - 1]?.trim() ?? '');
      const isQuotable = text !== '' && !CREDENTIAL_PATTERN.test(text) && !containsSecret(text);
      return isQuotable ? [[place, truncateMiddle(text, MAX_QUOTED_LINE_LENGTH)]] : [];
    }),
  );
}

/** Includes the files that a program's own files name, such as a check script in /usr/local/bin. */
function filesOfPrograms(files: ReadableUserFiles, host: string, programs: readonly string[]): string[] {
  const all = Object.entries(files.hosts[host] ?? {});
  const own = all.filter(([path]) => programs.some((name) => path.includes(name)));
  const text = own.map(([, { source }]) => files.read(source)).join('\n');
  const named = all.filter(([path]) => text.includes(path));
  return [...own, ...named].map(([, { source }]) => source);
}

function matchingLines(text: string, pattern: RegExp): { line: number; values: string[] }[] {
  const everywhere = new RegExp(pattern, `${pattern.flags}g`);
  return text.split('\n').flatMap((line, index) => {
    const found = line.replace(/(^\s*!|(^|\s)#).*/, '').match(everywhere);
    return found ? { line: index + 1, values: found.map((one) => one.replaceAll(/\s+/g, ' ')) } : [];
  });
}
