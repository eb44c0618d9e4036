// Turns the files of a host into files for a lab: without secrets, and without what only the original host has.
import { parse, stringify } from 'yaml';
import { WITHHELD_LINE } from '../../config/open-values.ts';
import type { TextFile } from './host-reader.ts';
import type { CopyNotes } from './notes.ts';
import type { FileKind, Redactor } from './redact.ts';
import { type CollectedFile, leaveOut } from './references.ts';
import type { RedactedText } from './secrets/inspection.ts';

interface Adaptation {
  readonly pattern: RegExp;
  readonly replace: (match: string) => string;
  readonly what: string;
  /** Set if the adaptation is needless for a program in a pod, which brings its own image. */
  readonly isForHost?: true;
}

const ADAPTATIONS: Readonly<Partial<Record<FileKind, readonly Adaptation[]>>> = {
  haproxy: [
    {
      pattern: /^[ \t]*bind\s.*\scrt(?:-list)?\s.*$/gm,
      replace: (line) =>
        line.replaceAll(
          /[ \t]+(?:(?:crt|crt-list|ca-file|crl-file|verify|alpn|tls-ticket-keys)[ \t]+\S+|ssl|strict-sni)(?!\S)/g,
          '',
        ),
      what: 'listens without TLS, because its certificates are not copied',
    },
    {
      pattern:
        /^[ \t]*(?:default-)?server(?:-template)?\s.*\s(?:crt|ca-file|verify[ \t]+required)(?!\S).*$/gm,
      replace: (line) =>
        `${line.replaceAll(/[ \t]+(?:#.*|(?:crt|ca-file|crl-file|verify|verifyhost)[ \t]+\S+)/g, '')} verify none`,
      what: 'neither verifies its servers nor sends them a certificate, because certificates are not copied',
    },
    {
      pattern: /^[ \t]*ssl-dh-param-file\s.*$/gm,
      replace: () => '',
      what: 'has no ssl-dh-param-file',
    },
    {
      pattern: /(?<=^[ \t]*user[ \t].*[ \t])password(?=[ \t]+["']?masked\d)/gm,
      replace: () => 'insecure-password',
      what: 'has placeholders in plain text instead of hashed passwords',
    },
  ],
  nginx: [
    {
      pattern:
        /\b(?:proxy_)?ssl_(?:(?:client_|trusted_)?certificate(?:_key)?|dhparam|password_file|verify(?:_client)?|crl|session_ticket_key)\s[^;\n]*;|(?<=\blisten\s[^;\n]*)[ \t]ssl\b/g,
      replace: () => '',
      what: 'uses no certificates, because they are not copied',
    },
    {
      pattern: /^[ \t]*(?:load_module\s|include\s+(?!\/etc\/nginx\/modules-enabled\/)\S*modules)[^;\n]*;/gm,
      replace: () => '',
      what: 'loads the modules of the lab',
      isForHost: true,
    },
  ],
  unit: [
    {
      pattern:
        /(?<=^Exec\w+=[-@+!]*)(?!\/usr\/sbin\/\w+\s)\/\S*\/(?:keepalived|haproxy(?:-systemd-wrapper)?|nginx)(?!\S)/gm,
      replace: (path) => `/usr/sbin/${path.replace(/.*\//, '').replace('-systemd-wrapper', ' -W')}`,
      what: 'starts the program of the lab, in /usr/sbin',
    },
    {
      pattern: /^Limit(?:NOFILE|NPROC|CORE|MEMLOCK)=.*$|^OOMScoreAdjust=-.*$/gm,
      replace: (line) => `# ${line}`,
      what: 'sets no resource limits, because a container may not raise them',
    },
  ],
};

/** Returns the file for the lab, its stand-in, or nothing. */
export function fileForLab(file: CollectedFile, redactor: Redactor, notes: CopyNotes): readonly TextFile[] {
  const { path, mode, kind } = file;
  if (file.text === file.standIn) return [file];
  // Distributions ship such files without a setting.
  if (/^\/etc\/(?:default|sysconfig)\//.test(path) && !/^\s*[^#\s](?!\w*=(?:"")?$)/m.test(file.text))
    return [];
  if (kind === 'yaml' || kind === 'pod') {
    const document = parseKubernetesYaml(file.text);
    if (document === undefined) return leaveOut(file, 'it is not one YAML document', notes);
    return [{ path, mode, text: redactYaml(path, [document], redactor, notes) }];
  }
  const redacted = redactor.redact(file);
  const [line] = redacted.suspicious;
  // A program or a list with placeholders in unknown places would do something else than the original.
  if (line !== undefined && ['script', 'lua', 'list'].includes(kind))
    return leaveOut(
      file,
      kind === 'list' ? 'it holds more than addresses' : `line ${line} may contain a secret`,
      notes,
    );
  const text = withholdUnverified(path, redacted, notes);
  const [, interpreter] = /^#!.*\b(python|ruby|node|php)/.exec(file.text) ?? [];
  if (interpreter !== undefined) notes.leftOut(`${interpreter}, which ${path} needs`);
  return [{ path, mode, text: adapt({ ...file, text }, notes) }];
}

function adapt({ path, kind, mounts, text: original }: CollectedFile, notes: CopyNotes): string {
  let text = original;
  for (const { pattern, replace, what, isForHost } of ADAPTATIONS[kind] ?? []) {
    const adapted = isForHost && mounts ? text : text.replaceAll(pattern, replace);
    if (adapted !== text) notes.changed(`${path} ${what}`);
    text = adapted;
  }
  return text;
}

/** Kubernetes reads YAML 1.1, in which 0644 is octal and "on" needs quotes. Returns undefined if the text is not YAML. */
export function parseKubernetesYaml(text: string): unknown {
  try {
    return parse(text, { version: '1.1', uniqueKeys: false, logLevel: 'error' }) as unknown;
  } catch {
    // The parser's message quotes the text, which may contain a secret.
    return undefined;
  }
}

function formatKubernetesYaml(document: unknown): string {
  return stringify(document, { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false });
}

/** Returns the text of a file with these documents, without their secrets. */
export function redactYaml(
  path: string,
  documents: readonly unknown[],
  redactor: Redactor,
  notes: CopyNotes,
): string {
  const redacted = redactor.redact({ kind: 'yaml', text: documents.map(formatKubernetesYaml).join('---\n') });
  return withholdUnverified(path, redacted, notes);
}

const MAX_LISTED_LINES = 30;

function withholdUnverified(
  path: string,
  { text, replaced, unverified }: RedactedText,
  notes: CopyNotes,
): string {
  if (unverified.length > MAX_LISTED_LINES) notes.withheld(`${path}, ${unverified.length} lines`);
  else if (unverified.length > 0) notes.withheld(`${path}:${unverified.join(',')}`);
  if (replaced.length > 0) notes.changed(`${path}:${replaced.join(',')} has placeholders instead of secrets`);
  const numbers = new Set(unverified);
  return text
    .split('\n')
    .map((line, index) => (numbers.has(index + 1) ? line.replace(/\S.*/s, WITHHELD_LINE) : line))
    .join('\n');
}

const DEBIAN_ACCOUNTS = ['root', 'nobody', 'nogroup', 'haproxy', 'www-data', 'daemon'];
const ACCOUNT_PATTERNS: Readonly<Partial<Record<FileKind, RegExp>>> = {
  keepalived: /^[ \t]*(?:script_)?user[ \t]+([\w-]+)(?:[ \t]+([\w-]+))?/gm,
  haproxy: /^[ \t]*(?:user|group)[ \t]+([\w-]+)[ \t]*$/gm,
  nginx: /^[ \t]*user[ \t]+([\w-]+)(?:[ \t]+([\w-]+))?;/gm,
  unit: /^(?:User|Group)=([\w-]+)$/gm,
};

/** Returns a file of sysusers.d(5) with the accounts that the files name and that a lab lacks. */
export function accountsFile(files: readonly CollectedFile[]): readonly TextFile[] {
  const names = files.flatMap(({ kind, text, mounts }) => {
    const pattern = mounts ? undefined : ACCOUNT_PATTERNS[kind];
    return pattern ? [...text.matchAll(pattern)].flatMap(([, user = '', group = user]) => [user, group]) : [];
  });
  const missing = [...new Set(names)].filter(
    (name) => /^[a-z_]/.test(name) && !DEBIAN_ACCOUNTS.includes(name),
  );
  const text = missing.map((name) => `u ${name} -\n`).join('');
  return text === '' ? [] : [{ path: '/etc/sysusers.d/copy.conf', mode: 0o644, text }];
}
