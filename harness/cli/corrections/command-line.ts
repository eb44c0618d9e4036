// A command line as the user typed it, and the same line with a topology, a cluster or a context in its right place.
import { basename } from 'node:path';
import type { Command } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';

/** Each of these has the flag of its name in every command that can use it. */
export const SUBJECT_KINDS = ['topology', 'cluster', 'context'] as const;
export type SubjectKind = (typeof SUBJECT_KINDS)[number];

/** An argument, or a flag with its value. */
export interface TypedItem {
  readonly flag?: string;
  readonly value?: string | undefined;
  readonly words: readonly string[];
}

/** Attaching a cluster would not help these commands. */
const CLEANUP_COMMANDS = ['down', 'heal'];
const LAB_CONTEXT_PREFIX = /^holdfast-/;

export class TypedLine {
  readonly command: Command;
  readonly items: readonly TypedItem[];

  constructor(command: Command, items: readonly TypedItem[]) {
    this.command = command;
    this.items = items;
  }

  /** @param words the words after the name of the command */
  static parse(command: Command, words: readonly string[]): TypedLine {
    const items: TypedItem[] = [];
    const rest = [...words];
    for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
      const [, flag, attached] = /^(-[^=]+)(?:=(.*))?$/s.exec(word) ?? [];
      if (flag === undefined) items.push({ value: word, words: [word] });
      else if (flag === '--') items.push({ flag, words: [word, ...rest.splice(0)] });
      else if (attached !== undefined) items.push({ flag, value: attached, words: [word] });
      else {
        const option = command.options.find(({ long, short }) => [long, short].includes(flag));
        const taken = (option?.required ?? !rest[0]?.startsWith('-')) ? rest.splice(0, 1) : [];
        items.push({ flag, value: taken[0], words: [word, ...taken] });
      }
    }
    return new TypedLine(command, items);
  }

  get arguments(): readonly TypedItem[] {
    return this.items.filter(({ flag }) => flag === undefined);
  }

  takes(flag: string): boolean {
    return this.command.options.some(({ long }) => long === flag);
  }

  has(flag: string): boolean {
    return this.items.some((item) => item.flag === flag);
  }

  without(...items: readonly TypedItem[]): TypedLine {
    return new TypedLine(
      this.command,
      this.items.filter((item) => !items.includes(item)),
    );
  }

  /** Returns the line with these words in place of the item. */
  replacing(item: TypedItem, ...words: readonly string[]): string {
    const all = this.items.flatMap((one) => (one === item ? words : one.words));
    return pasteableCommand(['holdfast', this.command.name(), ...all]);
  }

  /** Returns what to type instead, if the item was meant to name this subject. That may take a second command. */
  naming(item: TypedItem, kind: SubjectKind, name: string): string | undefined {
    const command = this.command.name();
    // inject takes a topology only for its preview.
    const needsCluster = command === 'inject' && kind === 'topology' && !this.has('--dry-run');
    if (this.takes(`--${kind}`) && !needsCluster) return this.replacing(item, `--${kind}`, name);
    if (command === 'attach')
      return kind === 'cluster' && (this.arguments.length > 0 || this.has('--context'))
        ? this.replacing(item, '--name', name)
        : this.replacing(item, name);
    if (command === 'up')
      return kind === 'context' ? attachContext(name) : this.replacing(item, '--topology', name);
    if (!this.takes('--cluster') || (command === 'init' && kind === 'topology')) return undefined;
    const kubeconfig = this.items.filter((one) => one !== item && one.flag === '--kubeconfig');
    const line = this.without(...kubeconfig).replacing(item, '--cluster', clusterNameOf(kind, name));
    if (kind !== 'context' || LAB_CONTEXT_PREFIX.test(name) || CLEANUP_COMMANDS.includes(command))
      return line;
    return `${attachContext(name, ...kubeconfig.flatMap(({ words }) => words))} && ${line}`;
  }
}

function attachContext(context: string, ...more: readonly string[]): string {
  return pasteableCommand(['holdfast', 'attach', '--context', context, ...more]);
}

/** A lab has the name of its topology, and an attached cluster that of its context. */
function clusterNameOf(kind: SubjectKind, name: string): string {
  const bare =
    kind === 'topology'
      ? basename(name).replace(/\.(ya?ml|json)$/i, '')
      : name.replace(LAB_CONTEXT_PREFIX, '');
  return bare.toLowerCase().replaceAll(/[^a-z0-9.-]+/g, '-');
}
