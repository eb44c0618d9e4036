// Collects what a copy of a cluster lacks, and where it differs from the original.
import { toSingleLine } from '../../util/escape.ts';

export interface CopyNotes {
  /** Names lines that were not written, because they may contain a secret. */
  readonly withheld: (text: string) => void;
  readonly leftOut: (text: string) => void;
  readonly changed: (text: string) => void;
}

type NoteKind = keyof CopyNotes;

const HEADINGS: Readonly<Record<NoteKind, string>> = {
  withheld: 'Fill in these lines, which were not copied because they may contain a secret',
  leftOut: 'Not copied',
  changed: 'Changed',
};

export class CopyNoteList {
  /** Each text has the hosts that it is about. */
  readonly #notes = {
    withheld: new Map<string, Set<string>>(),
    leftOut: new Map<string, Set<string>>(),
    changed: new Map<string, Set<string>>(),
  };

  /** Returns the functions that add notes about a host, or about the whole cluster. */
  about(host?: string): CopyNotes {
    const adder = (kind: NoteKind) => (text: string) => {
      const hosts = this.#notes[kind].get(text) ?? new Set();
      this.#notes[kind].set(text, host === undefined ? hosts : hosts.add(host));
    };
    return { withheld: adder('withheld'), leftOut: adder('leftOut'), changed: adder('changed') };
  }

  /** A note that is the same for several hosts appears once. */
  lines(): readonly string[] {
    return (['withheld', 'leftOut', 'changed'] as const).flatMap((kind) => {
      const items = [...this.#notes[kind]].map(([text, hosts]) =>
        toSingleLine(hosts.size === 0 ? text : `${[...hosts].sort().join(', ')}: ${text}`),
      );
      return items.length === 0 ? [] : [`${HEADINGS[kind]}:`, ...items.map((item) => `  - ${item}`)];
    });
  }
}
