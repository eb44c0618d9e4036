// One row of the design document's chapter 3: its original text, what holdfast does instead, and why that may differ.
import type { BUNDLE_FILES } from './names.ts';

/** Hosts in the order of the topology. */
export type HostSet =
  'every host' | 'first master' | 'other masters' | 'masters' | 'nodes' | 'etcd hosts' | 'first etcd host';

/**
 * as-written: the document's text with the topology's names. mended: with an error corrected. replaced: another command with
 * the same effect. alternative: an option that is not used. repair: only if its error occurs. not-run: never. added: a step
 * that the document omits.
 */
export type Fate = 'as-written' | 'mended' | 'replaced' | 'alternative' | 'repair' | 'not-run' | 'added';

/** The document's options. The first one of each is the default. */
export const CHOICES = {
  /** The document recommends local rpms. */
  packages: ['rpms', 'repositories'],
  /** The document installs etcd and keepalived from the distribution; a bundle can also contain their rpms. */
  etcd: ['repository', 'rpm'],
  keepalived: ['repository', 'rpm'],
  /** The document recommends ifconfig. */
  vip: ['ifconfig', 'ip'],
  dns: ['deployment', 'daemonset'],
} as const;
export type Choices = { readonly [K in keyof typeof CHOICES]: (typeof CHOICES)[K][number] };

/** The file of a write is created by files.ts, and an edit is implemented in edits.ts. */
export type Action =
  | CommandAction
  | { readonly kind: 'write'; readonly path: string; readonly file: SeedFile }
  | { readonly kind: 'edit'; readonly path: string; readonly edit: SeedEdit }
  /** Copies files of the bundle to a folder on the host. */
  | { readonly kind: 'bring'; readonly from: keyof typeof BUNDLE_FILES; readonly to: string }
  /** Copies a file from the first master to the row's host. */
  | { readonly kind: 'hand-over'; readonly path: string };
export type SeedFile =
  'etcd.conf' | 'keepalived.conf' | 'keepalived-syslog.conf' | 'logapi.yaml' | 'probe-pods.yaml';
export type SeedEdit =
  'cluster-dns' | 'leader-elect' | 'keepalived-options' | 'kube-dns-on-masters' | 'kube-dns-as-daemonset';

/** A bash command with placeholders in double braces. */
export interface CommandAction {
  readonly kind: 'command';
  readonly command: string;
  /** If this command exits with 0, the action is already done and is skipped. */
  readonly unless?: string;
  /** A regular expression that the output must match; can contain placeholders. */
  readonly expect?: string;
  /** Repeat the command until `expect` matches. */
  readonly repeated?: true;
  readonly acceptExitCodes?: readonly number[];
  readonly timeoutS?: number;
  /** Run it on the row's host once for each of these hosts, whose name is {{each}}. */
  readonly forEach?: HostSet;
  /** File on the host for its output, which contains the token. */
  readonly keepIn?: string;
}

export interface Row {
  readonly id: string;
  /** Number of the chapter, or its title if it has none. */
  readonly chapter: string;
  /** The document's literal text; empty for steps that it omits. */
  readonly seed: readonly string[];
  readonly on: HostSet;
  readonly fate: Fate;
  /** Only performed with these choices. */
  readonly when?: Partial<Choices>;
  /** Of a repair. */
  readonly error?: SeedError;
  readonly actions: readonly Action[];
  /** Why holdfast deviates from the document, or other useful information. */
  readonly note?: string;
  /** An error in the document; `fate` determines whether it is corrected. */
  readonly finding?: string;
}

/** An error that the design document describes, and how to recognize it in a line of output. */
export interface SeedError {
  /** The row whose command prints it. */
  readonly during: string;
  readonly message: RegExp;
  /** The repair would destroy data on hosts that run etcd. */
  readonly deletesEtcdData?: true;
  /** The program retries and may print the error again shortly after the repair. */
  readonly isRetried?: true;
}

/** The rows of one chapter. By default, a row with text of the document is performed as written, and one without is added. */
export function chapter(
  title: string,
  rows: readonly (Pick<Row, 'id' | 'on'> & Partial<Row>)[],
): readonly Row[] {
  return rows.map((row) => ({
    chapter: title,
    seed: [],
    fate: row.seed ? 'as-written' : 'added',
    actions: [],
    ...row,
  }));
}

export function command(text: string, more: Omit<CommandAction, 'kind' | 'command'> = {}): CommandAction {
  return { kind: 'command', command: text, ...more };
}
