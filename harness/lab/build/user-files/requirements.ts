// Adds to a host what the user's files rely on, but cannot contain: users, groups, and the paths of programs on other distributions.
import { readUserTexts } from '../../../config/lab-files/host-files.ts';
import type { BuildRemark } from '../../../domain/build-remarks.ts';
import type { Description } from '../../../domain/description.ts';
import type { Host } from '../../../hosts/host.ts';
import type { LabStepContext } from '../context.ts';
import { recordRemarks } from './remarks.ts';

export interface Requirement extends Pick<BuildRemark, 'program' | 'where'> {
  readonly kind: 'user' | 'group' | 'path';
  readonly name: string;
}

const NAME = String.raw`[a-zA-Z_][\w-]*`;
/** Distributions differ in whether a program is in bin or in sbin. */
const PATH_PATTERN = /(?<![\w./-])(?<path>(?:\/usr)?\/s?bin\/[\w.+-]+)/g;
const lineOf = (source: string): RegExp => new RegExp(String.raw`^\s*${source}\s*$`, 'g');

/** The named groups of each pattern are the kinds of requirements. */
const SOURCES: readonly (readonly [program: string, files: RegExp, lines: readonly RegExp[]])[] = [
  [
    'keepalived',
    /^\/etc\/keepalived\/.*\.conf$/,
    [lineOf(String.raw`(?:script_)?user\s+(?<user>${NAME})(?:\s+(?<group>${NAME}))?`)],
  ],
  ['keepalived', /^\/etc\/keepalived\//, [PATH_PATTERN]],
  [
    'haproxy',
    /^\/etc\/haproxy\/.*\.cfg$/,
    [
      lineOf(String.raw`(?:user\s+(?<user>${NAME})|group\s+(?<group>${NAME}))`),
      new RegExp(
        String.raw`(?<=^\s*stats socket .*)\s(?:user (?<user>${NAME})|group (?<group>${NAME}))`,
        'g',
      ),
    ],
  ],
  [
    'nginx',
    /^\/etc\/nginx\/nginx\.conf$/,
    [lineOf(String.raw`user\s+(?<user>${NAME})(?:\s+(?<group>${NAME}))?\s*;`)],
  ],
  [
    'the unit',
    /\/systemd\/system\/.*\.(service|conf)$/,
    [lineOf(`(?:User=(?<user>${NAME})|Group=(?<group>${NAME}))`), PATH_PATTERN],
  ],
  ['the script', /^\/(?!etc\/keepalived\/).*\.sh$/, [PATH_PATTERN]],
];

/** Reads lines with a kind and a name, and prints those that it had to add. */
const ADD_MISSING_SCRIPT = `while read -r kind name; do
  case $kind in
    user) ! getent passwd "$name" && systemd-sysusers --inline "u $name -" ;;
    group) ! getent group "$name" && systemd-sysusers --inline "g $name -" ;;
    path) [ ! -e "$name" ] && other=$(ls "/usr/bin/\${name##*/}" "/usr/sbin/\${name##*/}" | grep -m 1 .) && ln -s "$other" "$name" ;;
  esac > /dev/null 2>&1 && echo "$kind $name"
done; true`;

export function requirementsOfFiles(topology: Description, host: string): readonly Requirement[] {
  return SOURCES.flatMap(([program, files, patterns]) =>
    readUserTexts(topology, host, files).flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, index) => {
        const code = line.replace(/(^|\s)(#|! ).*/, '');
        const where = `${host}:${path}:${index + 1}`;
        return patterns
          .flatMap((pattern) => [...code.matchAll(pattern)])
          .flatMap(({ groups }) =>
            (['user', 'group', 'path'] as const).flatMap((kind) => {
              const name = groups?.[kind];
              return name === undefined ? [] : { program, where, kind, name };
            }),
          );
      }),
    ),
  );
}

/** Each addition becomes a note of the run, because production may lack it too. */
export async function addMissingRequirements(
  { lab, topology, signal }: LabStepContext,
  host: Host,
): Promise<void> {
  const wanted = Map.groupBy(requirementsOfFiles(topology, host.name), ({ kind, name }) => `${kind} ${name}`);
  if (wanted.size === 0) return;
  const stdin = `${[...wanted.keys()].join('\n')}\n`;
  const { stdout } = await host.run(['sh', '-c', ADD_MISSING_SCRIPT], { stdin, signal });
  const added = stdout.split('\n').flatMap((line) => wanted.get(line) ?? []);
  await recordRemarks(
    lab,
    added.map(({ program, where, kind, name }) => ({
      kind: 'added',
      program,
      where,
      text: kind === 'path' ? `${name}, as a link to Debian's program of that name` : `the ${kind} ${name}`,
    })),
  );
}
