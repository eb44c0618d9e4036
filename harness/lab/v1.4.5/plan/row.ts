// Describes one installation step from chapter 3 of the design document: its original text, what holdfast runs for it, and why the two may
// differ.
import type { BUNDLE_FILES } from './names.ts';

/** The hosts on which a step runs. They are taken in the order of the topology. */
export type InstallHostGroup =
  'every host' | 'first master' | 'other masters' | 'masters' | 'nodes' | 'etcd hosts' | 'first etcd host';

/**
 * How holdfast treats a step of the design document:
 * - as-written: it runs the document's text with the topology's names.
 * - mended: it runs the text with an error corrected.
 * - replaced: it runs another command with the same effect.
 * - alternative: the step is an option that is not used.
 * - repair: the step runs only if its error occurs.
 * - not-run: the step never runs.
 * - added: the document omits this step.
 */
export type InstallStepTreatment =
  'as-written' | 'mended' | 'replaced' | 'alternative' | 'repair' | 'not-run' | 'added';

/** The alternatives that the design document offers. The first value in each list is the default. */
export const INSTALL_CHOICES = {
  /** The design document recommends installing from local RPMs. */
  packages: ['rpms', 'repositories'],
  /** The document installs etcd and keepalived from the distribution; a bundle can also contain their rpms. */
  etcd: ['repository', 'rpm'],
  keepalived: ['repository', 'rpm'],
  /** The design document recommends adding the VIP with ifconfig. */
  vip: ['ifconfig', 'ip'],
  dns: ['deployment', 'daemonset'],
} as const;
export type InstallChoices = {
  readonly [K in keyof typeof INSTALL_CHOICES]: (typeof INSTALL_CHOICES)[K][number];
};

/** One action of an installation step. files.ts generates the files for `write`, and edits.ts implements `edit`. */
export type InstallAction =
  | CommandAction
  | { readonly kind: 'write'; readonly path: string; readonly file: GeneratedFileName }
  | { readonly kind: 'edit'; readonly path: string; readonly edit: FileEditName }
  /** This action copies files of the bundle to a folder on the host. */
  | { readonly kind: 'bring'; readonly from: keyof typeof BUNDLE_FILES; readonly to: string }
  /** This action copies a file from the first control-plane node to the step's host. */
  | { readonly kind: 'hand-over'; readonly path: string };
export type GeneratedFileName =
  'etcd.conf' | 'keepalived.conf' | 'keepalived-syslog.conf' | 'logapi.yaml' | 'probe-pods.yaml';
export type FileEditName =
  'cluster-dns' | 'leader-elect' | 'keepalived-options' | 'kube-dns-on-masters' | 'kube-dns-as-daemonset';

/** A bash command with placeholders in double braces. */
export interface CommandAction {
  readonly kind: 'command';
  readonly command: string;
  /** If this command exits with 0, the action is already done and is skipped. */
  readonly unless?: string;
  /** A regular expression that the command's output must match. It can contain placeholders. */
  readonly expect?: string;
  /** If true, the command is repeated until its output matches `expect`. */
  readonly repeated?: true;
  readonly acceptExitCodes?: readonly number[];
  readonly timeoutS?: number;
  /** The command runs on the step's host once for each host of this group, with that host's name in {{each}}. */
  readonly forEach?: InstallHostGroup;
  /** The file on the host in which the command's output is saved. This is used for the output that contains the join token. */
  readonly keepIn?: string;
}

export interface InstallStep {
  readonly id: string;
  /** The number of the chapter in the design document, or the chapter's title if it has no number. */
  readonly chapter: string;
  /** The literal text of the design document. It is empty for steps that the document omits. */
  readonly seed: readonly string[];
  readonly on: InstallHostGroup;
  readonly fate: InstallStepTreatment;
  /** The step is performed only if these alternatives were chosen. */
  readonly when?: Partial<InstallChoices>;
  /** The error that this step repairs. Only repair steps have an error. */
  readonly error?: KnownInstallError;
  readonly actions: readonly InstallAction[];
  /** The reason why holdfast deviates from the design document, or another remark about the step. */
  readonly note?: string;
  /** A mistake in the design document. `fate` says whether holdfast corrects the mistake. */
  readonly finding?: string;
}

/** An error that the design document describes, and how to recognize it in a line of output. */
export interface KnownInstallError {
  /** The id of the step whose command prints the error. */
  readonly during: string;
  readonly message: RegExp;
  /** True if the repair would destroy data on hosts that run etcd. */
  readonly deletesEtcdData?: true;
  /** True if the failing program retries, and so may print the error again shortly after the repair. */
  readonly isRetried?: true;
}

/**
 * Adds the chapter and default values to a list of steps. By default, a step with text from the design document is 'as-written', and a step
 * without such text is 'added'.
 */
export function stepsOfChapter(
  title: string,
  rows: readonly (Pick<InstallStep, 'id' | 'on'> & Partial<InstallStep>)[],
): readonly InstallStep[] {
  return rows.map((row) => ({
    chapter: title,
    seed: [],
    fate: row.seed ? 'as-written' : 'added',
    actions: [],
    ...row,
  }));
}

export function commandAction(
  text: string,
  more: Omit<CommandAction, 'kind' | 'command'> = {},
): CommandAction {
  return { kind: 'command', command: text, ...more };
}
