// Whether all etcd members store the same data after a scenario.
import type { ScenarioRecord } from '../record/events.ts';
import { count } from '../util/text.ts';
import { fail, inconclusive, type Judgement, pass } from './check.ts';
import { eventsOfType } from './scenario-view.ts';

/** undefined if no member was compared. */
export function judgeEtcdMembers({ events }: ScenarioRecord): Judgement | undefined {
  const compared = eventsOfType(events, 'etcd.hashes').at(-1);
  if (!compared) return undefined;
  const { revision, members } = compared;
  const known = members.flatMap((member) => (member.hash === undefined ? [] : [member]));
  const unknown = members.flatMap((member) =>
    member.hash === undefined ? [` The data of ${member.host} is unknown: ${member.unknown}.`] : [],
  );
  const listed = (facts: readonly string[]): string => `${facts.join(', ')}.${unknown.join('')}`;
  if (new Set(known.map(({ hash }) => hash)).size > 1) {
    const at = `at revision ${revision}`;
    return new Set(known.map(({ compacted }) => compacted)).size > 1
      ? inconclusive(
          `The data of etcd's members cannot be compared ${at}, because they were compacted at different ones: ` +
            listed(known.map(({ host, compacted }) => `${host} at ${compacted}`)),
        )
      : {
          summary: "etcd's members store different data",
          ...fail(
            `The data of etcd's members differs ${at}: ` +
              listed(known.map(({ host, hash }) => `${host} has the hash ${hash}`)),
          ),
        };
  }
  if (known.length < 2) return pass(`The data of etcd's members was not compared.${unknown.join('')}`);
  return pass(`${count(known.length, 'etcd member')} have the same data.${unknown.join('')}`);
}
