import { expect, test } from 'vitest';
import { recorded } from '../../../../test/fixtures/runs/recorded/read.ts';
import { buildScenarioChart } from './index.ts';

test('the timeline shows each script, and the servers of each HAProxy', () => {
  const lanes = recorded('../cases/check-never-runs')
    .scenarios.flatMap((one) => buildScenarioChart(one).rows)
    .filter(({ group }) => group === 'Health checks')
    .map(({ name, spans }) => [
      name,
      ...spans.map(([, , kind, label]) => `${kind} ${label.split(':')[0] ?? ''}`),
    ]);
  expect(lanes).toEqual([
    ['alive on ctl-1', 'bad never runs'],
    ['second on ctl-1', 'bad disabled'],
    ['alive on ctl-2', 'good succeeds'],
    ['alive on ctl-3', 'good succeeds'],
    ['HAProxy on ctl-1', 'good uses ctl-1, ctl-2, ctl-3', 'unsure not running, or not in its log'],
    ['HAProxy on ctl-2', 'good uses ctl-1, ctl-2, ctl-3'],
    ['HAProxy on ctl-3', 'good uses ctl-1, ctl-2, ctl-3'],
  ]);
});
