// Builds the blocks that show what the cluster's programs logged during a scenario that did not pass.
import { closestLines } from '../../../judge/log-lines.ts';
import type { LogLine } from '../../../record/events.ts';
import { shortened } from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import { nameOf, relativeTime } from '../digest.ts';
import { appendix, type Block, code, type Section } from './blocks.ts';

/** The total number of log lines in all excerpts of a report, which must fit into a pull-request comment. */
const EXCERPT_LINES = 48;
const EXCERPT_LINES_MIN = 8;
const EXCERPT_TEXT_MAX = 200;

/** Returns all collected log lines of a scenario. Only the HTML report shows them. */
export function allLogs({ logs, result }: ScenarioReport): Block[] {
  if (!logs) return [];
  const missing = logs.missing.map((text) => `Not collected: ${text}`);
  const lines = logs.lines.map((line) => lineText(line, result));
  return [{ kind: 'log', text: [...lines, ...missing].join('\n') }];
}

/** Returns an excerpt of the log lines around the first deviation, for as many scenarios as there is room for. */
export function logExcerpts(scenarios: readonly ScenarioReport[]): readonly Section[] {
  const lines = Math.max(EXCERPT_LINES_MIN, Math.floor(EXCERPT_LINES / scenarios.length));
  return scenarios.slice(0, EXCERPT_LINES / EXCERPT_LINES_MIN).map(({ account, result }) => {
    const closest = closestLines(account?.logs ?? [], result, { lines, bytes: Infinity });
    const texts = closest.map((line) =>
      shortened(lineText({ ...line, text: messageFirst(line.text) }, result), EXCERPT_TEXT_MAX),
    );
    return appendix(`What the cluster logged in ${nameOf(result)}`, code(texts.join('\n')));
  });
}

/** Moves the message of an etcd JSON log line to the front, because truncating the line would otherwise cut the message off. */
function messageFirst(text: string): string {
  return text.replace(/^\{"level":"(\w+)",.*?"msg":"((?:[^"\\]|\\.)*)",?(.*?)\}?$/, '$1: $2 $3').trimEnd();
}

/** Formats a log line, for example as "+3.48 s cp-a etcd (12 times): lost leader". */
function lineText({ atMs, host, program, text, times }: LogLine, result: ScenarioReport['result']): string {
  const repeated = times === undefined ? '' : ` (${times} times)`;
  return `${relativeTime(atMs, result).padStart(9)}  ${host}  ${program}${repeated}: ${text}`;
}
