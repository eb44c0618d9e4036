// keepalived: the check script exits with 0 on a host that cannot serve clients. This is proven without reading the script.
import { effectivePriority } from '../../../../domain/vrrp.ts';
import { checkScriptTerm } from '../../../../model/vrrp-failover.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatNameList } from '../../../../util/text.ts';
import { eventsOfType } from '../../../timeline/scenario-view.ts';
import { statesDuring } from '../../../timeline/health-checks.ts';
import { type Cause, type CauseProof, VIP_DEPENDENT_SUBJECTS } from '../cause.ts';
import { findStuckHolders, proofOfStuckHolder, type StuckHolder } from './stuck-holder.ts';

export const checkKeptSucceeding: Cause = {
  name: 'check-kept-succeeding',
  title: 'The health check kept succeeding on a host that could not serve clients',
  explanation:
    'keepalived only looks at the exit code of a check script. A script that exits with 0 after its request has failed never moves the VIP.',
  setting: 'check of keepalived',
  explains: VIP_DEPENDENT_SUBJECTS,
  isFallback: true,
  prove: (record, result) => findStuckHolders(record, result).flatMap((one) => proveSuccess(record, one))[0],
};

function proveSuccess(record: ScenarioRecord, stuck: StuckHolder): CauseProof[] {
  const { instance, time, checks, problem, mayHang } = stuck;
  const { host, trackScripts } = instance;
  // keepalived logs nothing about a script that times out, until that has happened `fall` times.
  const dueMs = time.fromMs + checkScriptTerm(instance, 'fall', mayHang).ms;
  const states = checks.flatMap((one) => statesDuring(one, time).map(({ state }) => state));
  const isLogged = states.length > 0 && states.every((state) => state === 'up');
  // Without a log, adverts with the full priority show that no check has failed.
  const advert = eventsOfType(record.events, 'vrrp.advert').findLast(
    (one) => one.host === host && one.atMs > dueMs && one.atMs <= time.toMs,
  );
  const isAdvertised =
    states.every((state) => state === 'unknown') && advert?.priority === effectivePriority(instance);
  if (trackScripts.length === 0 || dueMs >= time.toMs || !(isLogged || isAdvertised)) return [];
  const names = formatNameList(trackScripts.map(({ name }) => name));
  const evidence = isLogged
    ? 'according to its log'
    : `it still advertises the priority ${effectivePriority(instance)}`;
  return [
    proofOfStuckHolder(
      stuck,
      { atMs: dueMs, text: `keepalived has counted no failure of ${names}: ${evidence}` },
      `The check ${names} on ${host} kept succeeding while ${problem}. Make the script exit with an error in that case: a script has the exit code of its last command, and a pipe that of its last part`,
    ),
  ];
}
