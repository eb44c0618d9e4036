// Checks that all etcd members store the same data after a scenario.
import type { ScenarioRecord } from '../../record/events.ts';
import { pluralize } from '../../util/text.ts';
import { type Explanation, fail, inconclusive, type CheckJudgement, pass, withDetails } from './check.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';

/** Returns undefined if the journal has no hashes of etcd members. */
export function judgeEtcdMembers({ events }: ScenarioRecord): CheckJudgement | undefined {
  const compared = eventsOfType(events, 'etcd.hashes').at(-1);
  if (!compared) return undefined;
  const { revision, members } = compared;
  const known = members.flatMap((member) => (member.hash === undefined ? [] : [member]));
  const unknown = members.flatMap((member) =>
    member.hash === undefined ? [`The data of ${member.host} is unknown: ${member.unknown}.`] : [],
  );
  const listed = (what: string, facts: readonly string[]): Explanation =>
    withDetails(`${what}: ${facts.join(', ')}.`, ...unknown);
  if (new Set(known.map(({ hash }) => hash)).size > 1) {
    const at = `at revision ${revision}`;
    return new Set(known.map(({ compacted }) => compacted)).size > 1
      ? inconclusive(
          listed(
            `The data of etcd's members cannot be compared ${at}, because they were compacted at different ones`,
            known.map(({ host, compacted }) => `${host} at ${compacted}`),
          ),
        )
      : {
          summary: "etcd's members store different data",
          ...fail(
            listed(
              `The data of etcd's members differs ${at}`,
              known.map(({ host, hash }) => `${host} has the hash ${hash}`),
            ),
          ),
        };
  }
  if (known.length < 2) return pass(withDetails("The data of etcd's members was not compared.", ...unknown));
  return pass(withDetails(`${pluralize(known.length, 'etcd member')} have the same data.`, ...unknown));
}
