// What the key `with` passes to the user's commands. Once this process knows of it, every mask of secrets hides it.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { ValueMasker } from './value-masker.ts';

export interface PassingCommands {
  readonly folder: string;
  readonly commands: readonly { readonly variables: readonly string[]; readonly paths: readonly string[] }[];
}

/** A shorter value also occurs within unrelated words. */
const MIN_LONG_VALUE = 8;
/** A larger file is a package or an image. */
const MAX_FILE_BYTES = 2 ** 20;
const SECRET_NAME_PATTERN = /pass|secret|token|credential|key$|pwd?$|pin$/i;
/** Matches an address, a version, a path of the system and a switch. Logs are useless without those. */
const HARMLESS_PATTERN =
  /^(?:\d+(?:\.\d+){3}(?:[/:]\d+)?|v?\d+\.\d+(?:\.\d+)?|(?:~|\/(?:etc|var|run|usr|opt|root|home|tmp))\/[\w./-]+|true|false)$/i;
const ASSIGNMENT_PATTERN =
  /([\w.-]+)["']?(?:\s*=\s*|:\s+|(?<=["']):)(?:"((?:\\.|[^"\\])*)"|'([^']*)'|(\S+))/g;

const masker = new ValueMasker();
const hostNames = new Set<string>();
const readPaths = new Set<string>();

export const maskPassedSecrets = (text: string): string => masker.mask(text);

function keepValue(value: string, name = ''): void {
  if (hostNames.has(value) || HARMLESS_PATTERN.test(value)) return;
  const isShort = value.length < MIN_LONG_VALUE;
  if (isShort && !SECRET_NAME_PATTERN.test(name) && /^(?:\d{1,5}|[a-z]+)$/.test(value)) return;
  masker.add(value, isShort);
  // A value that is part of a host name is written in lower case.
  if (!isShort && /^[\w.-]+$/.test(value)) masker.add(value.toLowerCase());
}

/** A program may print a whole line, or only the value that the line assigns. A plain word under a plain name, as in "runtime: containerd", stays. */
function keepLines(text: string, name: string): void {
  const lines = text.split('\n').map((line) => line.trim());
  const isSingle = lines.filter(Boolean).length === 1;
  for (const line of lines) {
    if (isSingle || (line.length >= MIN_LONG_VALUE && !/^\[.*\]$|:$/.test(line))) keepValue(line, name);
    for (const [, key = '', ...values] of line.matchAll(ASSIGNMENT_PATTERN)) {
      const value = values.join('');
      if (SECRET_NAME_PATTERN.test(key) || (value.length >= MIN_LONG_VALUE && !/^[a-z.-]+$/.test(value)))
        keepValue(value, key);
    }
    // These are the password of a URL, of .netrc and of "user:password".
    const [, password] =
      /(?:^|\/\/)[\w.-]+:([^\s/]+)(?:@|$)/.exec(line) ?? /\bpassword\s+(\S+)/.exec(line) ?? [];
    if (password !== undefined) keepValue(password);
  }
}

export function keepVariablesSecret(names: readonly string[]): void {
  for (const name of names) keepLines(process.env[name] ?? '', name);
}

/** What cannot be read does not reach the lab either. */
function keepFileSecret(path: string): void {
  try {
    const status = statSync(path);
    const id = `${status.dev} ${status.ino} ${status.mtimeMs}`;
    if (readPaths.has(id)) return;
    readPaths.add(id);
    if (status.isDirectory())
      for (const name of readdirSync(path)) if (name !== '.git') keepFileSecret(join(path, name));
    const text = status.isFile() && status.size <= MAX_FILE_BYTES ? readFileSync(path, 'utf8') : '';
    if (!text.includes('\0')) keepLines(text, 'secret');
  } catch {
    return;
  }
}

/** @param hosts their names stay readable, also if an inventory lists them */
export function keepPassedSecret(
  { folder, commands }: PassingCommands,
  hosts: readonly { readonly name: string }[],
): void {
  for (const { name } of hosts) hostNames.add(name);
  for (const { variables, paths } of commands) {
    keepVariablesSecret(variables);
    for (const path of paths) keepFileSecret(resolve(folder, path.replace(/^~(?=\/)/, homedir())));
  }
}
