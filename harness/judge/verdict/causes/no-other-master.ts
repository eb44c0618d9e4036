// A cluster with one control-plane node loses the API when that node fails. No setting can prevent that.
import { hostsWithRole } from '../../../domain/description.ts';
import { injectedFaults } from '../../timeline/scenario-view.ts';
import {
  type Cause,
  apiClientOutages,
  outagesOverUserLimit,
  hasCheckFailed,
  targetsHost,
  injectionStep,
  VIP_DEPENDENT_SUBJECTS,
} from './cause.ts';

export const noOtherMaster: Cause = {
  name: 'no-other-master',
  title: 'There is only one control-plane node',
  explanation: 'No other host runs an apiserver, so clients wait until this one works again.',
  consequences: ['vip-does-not-move'],
  setting: undefined,
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const [only, another] = hostsWithRole(record.run.topology, 'master');
    if (!only || another) return undefined;
    // The design predicts this outage, so it is a failure only if the scenario demands a failover or the user has set a limit.
    const demandsFailover = hasCheckFailed(result, 'vip-moved-within-budget');
    const outages = demandsFailover ? apiClientOutages(result) : outagesOverUserLimit(result);
    for (const fault of injectedFaults(record).filter((one) => targetsHost(one, only.name))) {
      const outage = outages.find(
        ({ startMs, endMs = Infinity }) =>
          startMs < (fault.healed?.atMs ?? Infinity) && endMs > fault.injected.fromMs,
      );
      if (!outage) continue;
      return {
        steps: [
          injectionStep(fault),
          { atMs: outage.startMs, text: 'requests fail, and no host can take over' },
        ],
        remedy: 'Add two control-plane nodes, on hosts that fail independently.',
        effectMs: outage.lowerMs,
        untilMs: fault.healed?.atMs,
      };
    }
    return undefined;
  },
};
