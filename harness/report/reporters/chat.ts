// Builds the lines that follow the verdict in a chat notification. They report only problems.
import type { RunReport } from '../report.ts';
import { sinceLastTime } from '../trend/last-time.ts';
import { nightOf } from '../trend/measures.ts';
import { rowsOf } from './failure-rows.ts';
import { plain } from './sections/blocks.ts';
import { rowLines } from './sections/failure-table.ts';

export function badNews({ result, earlier, baseline }: RunReport): string[] {
  const harmful = rowsOf(result.scenarios).filter(
    ({ outcome, others = [] }) => outcome !== 'expected' && (outcome !== 'survives' || others.length > 0),
  );
  const { isWorse, texts } = sinceLastTime(nightOf(result), earlier, baseline);
  return [
    ...rowLines(harmful),
    ...(result.causes ?? []).map(
      ({ title, scenarios: names, remedy }) => `${title} (${names.join(', ')}). ${remedy}`,
    ),
    ...(isWorse ? [texts.map(plain).join(': ')] : []),
  ];
}
