// A user without root, who has a home folder with a copy of holdfast.
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runLocal } from '../../../harness/hosts/local.ts';
import type { RunResultFile } from '../../../harness/judge/result/result.ts';
import { keptFolder } from '../../support/kept-folder.ts';

const ROOT = join(import.meta.dirname, '../../..');
const FILES = [
  'bin',
  'fixtures',
  'harness',
  'node_modules',
  'scenarios',
  'vagrant',
  'package.json',
  'package-lock.json',
];
const TIMEOUT_MS = 1_800_000;

export class PlainUser {
  readonly home = mkdtempSync(join(tmpdir(), 'holdfast-user-'));
  readonly #prefix: readonly string[];

  /** @param prefix comes before each command, such as `nsenter` */
  constructor(group: string, prefix: readonly string[] = []) {
    const variables = [
      `HOME=${this.home}`,
      'PATH=/usr/local/bin:/usr/bin:/bin',
      ...['HOLDFAST_KUBERNETES', 'HOLDFAST_RELEASE_MIRROR'].map((name) => `${name}=${process.env[name]}`),
    ];
    const asUser = ['setpriv', '--reuid=nobody', `--regid=${group}`, '--clear-groups'];
    this.#prefix = [...prefix, ...asUser, 'env', '-i', '-C', this.home, ...variables];
  }

  /** The checkout and Node.js may be in a folder that only root can enter. */
  async install(): Promise<void> {
    const files = [process.execPath, ...FILES.map((name) => join(ROOT, name))];
    await runLocal(['cp', '-a', ...files, this.home], { timeoutMs: TIMEOUT_MS });
    await runLocal(['chown', '-R', 'nobody', this.home]);
  }

  async run(argv: readonly string[], acceptExitCodes = [0]): Promise<string> {
    const options = {
      acceptExitCodes,
      timeoutMs: TIMEOUT_MS,
      onLine: (line: string) => void process.stderr.write(`${line}\n`),
    };
    return (await runLocal([...this.#prefix, ...argv], options)).stdout;
  }

  holdfast(words: string, acceptExitCodes?: number[]): Promise<string> {
    return this.run(['./node', 'bin/holdfast.mjs', ...words.split(' ')], acceptExitCodes);
  }

  latestResult(): RunResultFile {
    return JSON.parse(readFileSync(join(this.home, 'reports/latest/result.json'), 'utf8')) as RunResultFile;
  }

  /** Keeps the reports under this name. */
  async remove(name: string): Promise<void> {
    await runLocal(['sh', '-c', 'cp -r "$1/reports/." "$2"; rm -r "$1"', 'sh', this.home, keptFolder(name)]);
  }
}

/** Prints the block devices of a host, and whether its processes can get the capability SYS_TIME. It only reads. */
export const REACH_SCRIPT = `find /dev -type b | tr -d 0-9
echo "clock $(( $(sed -n 's/^CapBnd:\\s*/0x/p' /proc/1/status) >> 25 & 1 ))"`;
