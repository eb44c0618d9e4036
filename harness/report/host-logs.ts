// Cuts excerpts from the hosts' system logs around the fault of a scenario. The report embeds them, because a page opened from disk cannot
// load other files.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ScenarioReport } from './report.ts';
import type { LogBlock } from './reporters/sections/blocks.ts';

const LOG_LINES_BEFORE_FAULT = 10;
const LOG_LINES_AFTER_FAULT = 30;
/** Log lines are truncated to this many characters. */
const MAX_LOG_LINE_LENGTH = 300;

/**
 * Returns a function that reads the log excerpts of one scenario, from the hosts that its events mention.
 * @param folder the directory of the run
 */
export function createHostLogReader(folder: string): (scenario: ScenarioReport) => LogBlock[] {
  const logs = new Map<string, readonly string[]>();
  const linesOf = (file: string): readonly string[] => {
    const path = join(folder, file);
    const lines = logs.get(file) ?? (existsSync(path) ? readFileSync(path, 'utf8').split('\n') : []);
    logs.set(file, lines);
    return lines;
  };
  return ({ result, story }) => {
    const fault = result.faults.find(({ injectedAtMs }) => injectedAtMs !== undefined);
    if (fault?.injectedAtMs === undefined) return [];
    const faultMs = Date.parse(result.startedAt) + fault.injectedAtMs - result.startedAtMs;
    const mark = `──── ${fault.kind} on ${fault.target} ────`;
    const hosts = new Set(story.flatMap((line) => line.hosts ?? []));
    return [...hosts].flatMap((host) => {
      const file = `hosts/${host}/journal.log`;
      const text = logExcerptAround(linesOf(file), faultMs, mark);
      return text === undefined ? [] : [{ kind: 'log', file, text }];
    });
  };
}

/** Returns the log lines around `atMs`, with `mark` inserted at that time, or undefined if the log does not cover that time. */
function logExcerptAround(lines: readonly string[], atMs: number, mark: string): string | undefined {
  const year = new Date(atMs).getUTCFullYear();
  // A log line looks like "Dec 17 14:44:01.123456 host kubelet[713]: …", in UTC. Boot markers and continuation lines have no timestamp.
  const timeOf = (line: string): number => {
    const [, day, time] = /^(\w{3} \d\d) ([\d:.]{12})/.exec(line) ?? [];
    return day === undefined ? NaN : Date.parse(`${day} ${year} ${time}Z`);
  };
  const first = lines.findIndex((line) => timeOf(line) >= atMs);
  if (!lines.slice(0, Math.max(0, first)).some((line) => timeOf(line) < atMs)) return undefined;
  const before = lines.slice(Math.max(0, first - LOG_LINES_BEFORE_FAULT), first);
  const after = lines.slice(first, first + LOG_LINES_AFTER_FAULT);
  return [...before, mark, ...after].map((line) => line.slice(0, MAX_LOG_LINE_LENGTH)).join('\n');
}
