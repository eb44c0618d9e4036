// Edits of recorded journals that do not fail, although clients lost the API. They are work for the judge, so these lists may only shrink.
import type { EditName } from './edits.ts';

type Scenarios = Readonly<Record<EditName, readonly string[]>>;

export const STILL_PASSING: Scenarios = {
  'the API is down during the fault': [],
  'the API is down after the healing': ['roll-logapi-while-master2-down'],
  'every fourth request fails': [],
};

/** Mostly because a busy moment of the machine excuses an outage of any length. */
export const STILL_INCONCLUSIVE: Scenarios = {
  'the API is down during the fault': [],
  'the API is down after the healing': ['kill-apiserver-on-vip-holder'],
  'every fourth request fails': ['kill-apiserver-on-vip-holder'],
};
