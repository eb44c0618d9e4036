// A lab's host boots in seconds, so an outage that waits for a boot breaks any limit.
import { expect, test } from 'vitest';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { caseRecord, journalRecord } from './stored.ts';
import { withLimit } from './worsen.ts';

function onlyWithLimit(record: ScenarioRecord, limit: string): ScenarioRecord {
  return withLimit({ ...record, started: { ...record.started, limits: [] } }, limit);
}

test.each(['15s', '40s', '10m'])(
  'a commit that reboots all control-plane nodes breaks a limit of %s',
  (limit) => {
    const result = judgeScenario(
      onlyWithLimit(caseRecord('reboot-all-at-once'), `api-access outage ${limit}`),
    );
    expect(result.verdict).toBe('fail');
    expect(result.violations?.[0]?.disruption?.end).toBe('with the boot');
    expect(result.causes).toMatchObject([{ name: 'hosts-reboot-together', remedy: /serial: 1/ }]);
    expect(result.causes?.[0]?.steps.at(-1)?.text).toContain('"Reboot" rebooted cp-1, cp-2 and cp-3');
    expect(result.drill?.applied?.stepBeforeOutage).toBe('Reboot');
  },
);

test('the boots that a journal lists count, and not the restarts of programs', () => {
  const record = onlyWithLimit(caseRecord('reboot-all-at-once'), 'api-access outage 40s');
  const events = record.events.map((event) =>
    event.type === 'drill.changed' ? { ...event, boots: [] } : event,
  );
  expect(judgeScenario({ ...record, events }).verdict).toBe('pass');
});

test.each(['scenarios/reboot-vip-holder', 'scenarios/reboot-masters-in-turn', 'cases/slow-reboot-command'])(
  'the reboots of %s cost only failovers',
  (journal) => {
    const { checks } = judgeScenario(onlyWithLimit(journalRecord(journal), 'api-access outage 40s'));
    expect(checks.find(({ name }) => name === 'limits-kept')?.verdict).toBe('pass');
  },
);
