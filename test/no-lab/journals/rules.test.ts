// The gate compares only runs that were judged by the same rules. So a stored journal must keep its verdict, its limits and its figures.
// If you change them on purpose, raise RULES_VERSION, and run: npx vitest run test/no-lab/journals/rules -u
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { proofSpan } from '../../../harness/judge/verdict/causes/cause.ts';
import { CAUSES } from '../../../harness/judge/verdict/causes/index.ts';
import { RULES_VERSION } from '../../../harness/judge/result/result.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { allJournals, scenariosOfJournal } from './stored.ts';

function digestOf(value: unknown): string {
  const text = JSON.stringify(value, (_, one: unknown) => (typeof one === 'number' ? Math.round(one) : one));
  return crc32(text).toString(16);
}

function judged(record: ScenarioRecord): string {
  const result = judgeScenario(record);
  const { name, verdict, checks, promises = [], violations = [], outages } = result;
  const proofs = result.watched ? [] : CAUSES.flatMap((cause) => cause.prove(record, result) ?? []);
  const parts = {
    checks: checks.map((one) => [one.name, one.verdict]),
    limits: promises.map((one) => [one.kind, one.withinMs, one.longestMs, one.totalMs, one.verdict]),
    outages: outages.map((one) => [one.lowerMs, one.upperMs, one.failures]),
    causes: [proofs.map(proofSpan), violations.map((one) => one.causes)],
  };
  return [name, verdict, ...Object.entries(parts).map(([part, value]) => `${part} ${digestOf(value)}`)].join(
    ', ',
  );
}

test.each(allJournals())(`rules ${RULES_VERSION}: %s`, (journal) => {
  expect(scenariosOfJournal(journal).map(judged).join('\n')).toMatchSnapshot();
});
