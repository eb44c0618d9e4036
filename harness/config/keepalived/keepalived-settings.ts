// Reads individual settings of keepalived.conf. Where keepalived would log an error and continue, this code reports a finding and continues
// too.
import type { LintFinding, Severity } from '../../domain/finding.ts';
import { UsageError } from '../../util/errors.ts';
import type { ConfLocation } from './keepalived-lines.ts';
import type { KeepalivedConfNode } from './keepalived-syntax.ts';

/** A callback that reports a lint finding about one line. */
export type ReportConfFinding = (place: ConfLocation, finding: Omit<LintFinding, 'where'>) => void;

/** The settings of one block, or of all blocks with the same name. */
export class KeepalivedBlockSettings {
  readonly nodes: readonly KeepalivedConfNode[];
  readonly remark: ReportConfFinding;

  constructor(nodes: readonly KeepalivedConfNode[], remark: ReportConfFinding) {
    this.nodes = nodes;
    this.remark = remark;
  }

  in(block: string): KeepalivedBlockSettings {
    const children = this.#all(block).flatMap((node) => node.children);
    return new KeepalivedBlockSettings(children, this.remark);
  }

  has(keyword: string): boolean {
    return this.#last(keyword) !== undefined;
  }

  /** Returns true if `keyword` comes after its opposite or stands alone, false if the opposite wins, and undefined if neither is set. */
  prefers(keyword: string, opposite: string): boolean | undefined {
    const setting = this.nodes.findLast((node) => node.keyword === keyword || node.keyword === opposite);
    return setting && setting.keyword === keyword;
  }

  /** Reads a boolean setting. A keyword without a value means true. */
  flag(keyword: string): boolean | undefined {
    const setting = this.#last(keyword);
    return setting && !['false', 'off', 'no'].includes(setting.words[0] ?? '');
  }

  /** @throws UsageError if the keyword has no value, because keepalived exits in that case */
  word(keyword: string): string | undefined {
    const setting = this.#last(keyword);
    return setting && requireFirstArgument(setting);
  }

  /** Returns all words after the keyword, joined by spaces. */
  text(keyword: string): string | undefined {
    return this.#last(keyword)?.words.join(' ');
  }

  integer(keyword: string, least: number, most = Infinity): number | undefined {
    const range = most === Infinity ? `of ${least} or more` : `from ${least} to ${most}`;
    return this.#number(keyword, `a whole number ${range}`, (value, text) => {
      return /^[-+]?\d+$/.test(text) && value >= least && value <= most;
    });
  }

  /** Reads a positive number of seconds, which may have a fraction. */
  seconds(keyword: string): number | undefined {
    return this.#number(keyword, 'seconds above 0', (value) => value > 0 && Number.isFinite(value));
  }

  #number(
    keyword: string,
    expected: string,
    isValid: (value: number, text: string) => boolean,
  ): number | undefined {
    const valid = this.#all(keyword).filter((setting) => {
      const text = requireFirstArgument(setting);
      if (isValid(Number(text), text)) return true;
      this.ignored(setting, `${keyword} takes ${expected}`);
      return false;
    });
    const setting = valid.at(-1);
    return setting && Number(requireFirstArgument(setting));
  }

  /**
   * Reports a setting that keepalived ignores.
   * @param because what keepalived expects instead
   */
  ignored(setting: KeepalivedConfNode, because: string, severity: Severity = 'mistake'): void {
    this.remark(setting, {
      id: 'setting-ignored',
      severity,
      what: `keepalived ignores "${[setting.keyword, ...setting.words].join(' ')}"`,
      consequence: because,
      remedy: 'correct or remove the line',
    });
  }

  #all(keyword: string): readonly KeepalivedConfNode[] {
    return this.nodes.filter((node) => node.keyword === keyword);
  }

  /** In keepalived the last setting wins. */
  #last(keyword: string): KeepalivedConfNode | undefined {
    return this.#all(keyword).at(-1);
  }
}

/** Returns the first word after the keyword, or throws a UsageError if there is none. */
export function requireFirstArgument(node: KeepalivedConfNode): string {
  return (
    node.words[0] ?? throwConfError(node, `expected a value after ${node.keyword}, found the end of the line`)
  );
}

export function throwConfError({ file, line }: ConfLocation, problem: string): never {
  throw new UsageError(`${file}:${line}: ${problem}`);
}
