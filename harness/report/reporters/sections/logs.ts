// What the programs of the cluster logged during a scenario that did not pass.
import { closestLines } from '../../../judge/log-lines.ts';
import type { LogLine } from '../../../record/events.ts';
import { shortened } from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import { nameOf, relativeTime } from '../digest.ts';
import { appendix, type Block, code, type Section } from './blocks.ts';

/** In all excerpts of a report together, which has to fit into a comment. */
const EXCERPT_LINES = 48;
const EXCERPT_LINES_MIN = 8;
const EXCERPT_TEXT_MAX = 200;

/** For the page only. */
export function allLogs({ logs, result }: ScenarioReport): Block[] {
  if (!logs) return [];
  const missing = logs.missing.map((text) => `Not collected: ${text}`);
  const lines = logs.lines.map((line) => lineText(line, result));
  return [{ kind: 'log', text: [...lines, ...missing].join('\n') }];
}

/** The lines that concern the first deviation, of each scenario as far as there is room. */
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

/** etcd logs JSON with the message in the middle, which is the part that a shortened line loses. */
function messageFirst(text: string): string {
  return text.replace(/^\{"level":"(\w+)",.*?"msg":"((?:[^"\\]|\\.)*)",?(.*?)\}?$/, '$1: $2 $3').trimEnd();
}

/** "  +3.48 s  cp-a  etcd (12 times): lost leader" */
function lineText({ atMs, host, program, text, times }: LogLine, result: ScenarioReport['result']): string {
  const repeated = times === undefined ? '' : ` (${times} times)`;
  return `${relativeTime(atMs, result).padStart(9)}  ${host}  ${program}${repeated}: ${text}`;
}
