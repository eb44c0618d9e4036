// Builds the blocks that show what the cluster's programs logged during a scenario that did not pass.
import { closestApplicationLogs } from '../../../judge/result/application-logs.ts';
import { allTrials } from '../../../judge/account/trials.ts';
import { linesClosestToKeyEvents } from '../../../judge/result/log-lines.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { truncateMiddle } from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import { formatScenarioTime, scenarioTitle } from '../digest.ts';
import { appendixSection, type ReportBlock, codeBlock, sectionBlock, type SectionBlock } from './blocks.ts';

/** The total number of log lines in all excerpts of a report, which must fit into a pull-request comment. */
const MAX_TOTAL_EXCERPT_LINES = 48;
const MIN_LINES_PER_EXCERPT = 8;
const MAX_EXCERPT_LINE_LENGTH = 200;

/** Returns all collected log lines of a scenario. Only the HTML report shows them. */
export function fullLogBlocks({ logs, result }: ScenarioReport): ReportBlock[] {
  if (!logs) return [];
  const missing = logs.missing.map((text) => `Not collected: ${text}`);
  const lines = logs.lines.map((line) => formatLogLine(line, result));
  return [{ kind: 'log', text: [...lines, ...missing].join('\n') }];
}

/** Returns all collected log lines of the user's pods. Only the HTML report shows them. */
export function applicationLogBlock(result: ScenarioResult): ReportBlock {
  return {
    kind: 'log',
    text: (result.applicationLogs ?? []).map((line) => formatPodLine(line, result)).join('\n'),
  };
}

/** Returns the lines that the user's pods logged closest to the outage of the worst scenario. It is empty if no such scenario has logs. */
export function applicationLogExcerpt(results: readonly ScenarioResult[], lines: number): SectionBlock {
  const result = allTrials(results).find(
    ({ scenario }) => scenario.verdict !== 'pass' && scenario.applicationLogs,
  )?.scenario;
  if (!result) return sectionBlock('');
  const texts = closestApplicationLogs(result, lines).map((line) =>
    truncateMiddle(formatPodLine(line, result), MAX_EXCERPT_LINE_LENGTH),
  );
  return sectionBlock(
    `What your application logged${results.length > 1 ? ` in “${scenarioTitle(result)}”` : ''}`,
    codeBlock(texts.join('\n')),
  );
}

type PodLine = NonNullable<ScenarioResult['applicationLogs']>[number];

function formatPodLine({ pod, container, ...line }: PodLine, result: ScenarioResult): string {
  return formatLogLine({ ...line, host: pod, program: container }, result);
}

/** Returns an excerpt of the log lines around the first deviation, for as many scenarios as there is room for. */
export function logExcerpts(scenarios: readonly ScenarioReport[]): readonly SectionBlock[] {
  const lines = Math.max(MIN_LINES_PER_EXCERPT, Math.floor(MAX_TOTAL_EXCERPT_LINES / scenarios.length));
  return scenarios.slice(0, MAX_TOTAL_EXCERPT_LINES / MIN_LINES_PER_EXCERPT).map(({ account, result }) => {
    const closest = linesClosestToKeyEvents(account?.logs ?? [], result, { lines, bytes: Infinity });
    const texts = closest.map((line) =>
      truncateMiddle(
        formatLogLine({ ...line, text: moveEtcdMessageFirst(line.text) }, result),
        MAX_EXCERPT_LINE_LENGTH,
      ),
    );
    return appendixSection(
      `What the cluster logged in ${scenarioTitle(result)}`,
      codeBlock(texts.join('\n')),
    );
  });
}

/** Moves the message of an etcd JSON log line to the front, because truncating the line would otherwise cut the message off. */
function moveEtcdMessageFirst(text: string): string {
  return text.replace(/^\{"level":"(\w+)",.*?"msg":"((?:[^"\\]|\\.)*)",?(.*?)\}?$/, '$1: $2 $3').trimEnd();
}

/** Formats a log line, for example as "+3.48 s cp-a etcd (12 times): lost leader". */
function formatLogLine(
  { atMs, host, program, text, times }: Omit<PodLine, 'pod' | 'container'> & { readonly program: string },
  result: ScenarioReport['result'],
): string {
  const repeated = times === undefined ? '' : ` (${times} times)`;
  return `${formatScenarioTime(atMs, result).padStart(9)}  ${host}  ${program}${repeated}: ${text}`;
}
