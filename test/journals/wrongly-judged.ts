// Journals of a healthy lab that do not pass. They are work for the judge or for their scenario, so this list may only shrink.
import type { Verdict } from '../../harness/judge/verdict.ts';

interface Wrong {
  readonly verdict: Verdict;
  /** Those that do not pass, although the machine was not busy. */
  readonly checks: readonly string[];
}

export const WRONGLY_JUDGED: Readonly<Record<string, Wrong>> = {
  // Without quorum, /livez of one apiserver failed, answered twice 3 s after the fault, and failed again. The judge demands that it always fails.
  'etcd-leader-down': { verdict: 'fail', checks: ['outcome-as-expected'] },
  // The moment of the fault is known too roughly for the limit: 0 to 1085 ms against 1079 ms.
  'join-node-while-vip-moves': { verdict: 'inconclusive', checks: ['outcome-as-expected'] },
  // The same, and the fault is healed before the limit of clients with an open connection.
  'worst-phase': { verdict: 'inconclusive', checks: ['outcome-as-expected', 'vip-moved-within-budget'] },
};
