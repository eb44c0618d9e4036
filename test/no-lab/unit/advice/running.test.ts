// test/night/remedies-on-cluster follows the remedies that holdfast really gives, and leaves none out.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { recorded, recordedWithLimit } from '../../../fixtures/runs/recorded/read.ts';
import { CAUSES as RULES_OF_CAUSES } from '../../../../harness/judge/verdict/causes/index.ts';
import { judgeScenario } from '../../../../harness/judge/assembly/judge.ts';
import { LINT_RULES } from '../../../../harness/lint/index.ts';
import { CATALOGUE } from '../../../night/defects/catalogue.ts';
import { ROOT } from '../../../support/manual.ts';
import { OF_CHECK_SCRIPTS, OF_HAPROXY, OF_KEEPALIVED } from './remedies.ts';
import { CAUSE_REMEDIES } from '../../../night/remedies-on-cluster/causes.ts';
import { NOT_HERE, REMEDY_ROUNDS } from '../../../night/remedies-on-cluster/findings.ts';
import { OF_CLUSTERS, OF_KUBE_VIP } from './yaml-remedies.ts';

function rulesIn(folder: string): readonly string[] {
  const path = join(ROOT, 'harness/judge', folder);
  return readdirSync(path, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.includes('.test.'))
    .map((name) => readFileSync(join(path, name), 'utf8'));
}

const TRIED = [
  ...[...OF_HAPROXY, ...OF_KEEPALIVED, ...OF_CHECK_SCRIPTS, ...OF_KUBE_VIP, ...OF_CLUSTERS].map(
    ({ id }) => id,
  ),
  ...Object.values(CATALOGUE).map(({ finding: [id] }) => id),
  ...REMEDY_ROUNDS.flat().flatMap(({ ids }) => ids),
];

test('the remedy of every finding on a running cluster is followed, or the reason is known', () => {
  const ids = [...LINT_RULES.values()]
    .filter(({ needs, summary }) => !needs.includes('files') && !summary.includes('published defect'))
    .map(({ id }) => id);
  expect(new Set(ids.filter((id) => !TRIED.includes(id)))).toEqual(new Set(Object.keys(NOT_HERE)));
});

const CAUSES = rulesIn('verdict/causes').flatMap((rule) => {
  const [, name] = /Cause = \{\s+name: '([\w-]+)'/.exec(rule) ?? [];
  return name === undefined ? [] : { name, rule };
});

test('every cause has an entry', () => {
  expect(new Set(CAUSES.map(({ name }) => name))).toEqual(new Set(Object.keys(CAUSE_REMEDIES)));
});

test.each(Object.entries(CAUSE_REMEDIES))(
  '%s advises what is followed',
  (name, { says, brings = '', shownBy, like, follow, nothingToSet }) => {
    expect(follow ?? nothingToSet ?? TRIED.find((id) => id === like)).toBeDefined();
    const text = shownBy ? remedyIn(name, ...shownBy) : CAUSES.find((one) => one.name === name)?.rule;
    expect(text).toContain(says);
    expect(text).toContain(brings);
  },
);

function remedyIn(cause: string, run: string, limit?: string): string | undefined {
  const record = limit === undefined ? recorded(run) : recordedWithLimit(run, limit);
  const rule = RULES_OF_CAUSES.find(({ name }) => name === cause);
  return record.scenarios.flatMap((one) => rule?.prove(one, judgeScenario(one))?.remedy ?? [])[0];
}
