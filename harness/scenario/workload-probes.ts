// Probe selection for scenarios that test the workload.
import type { ProbeSelection } from '../measure/probes/probe.ts';

const SELDOM = { intervalMs: 250 };

/** Probes the API less often, because starting pods need all the cores of a small machine. */
export const WORKLOAD_FIRST: ProbeSelection = {
  without: ['api-vip-new-h2', 'api-vip-reused-h2', 'apiserver-<host>-livez'],
  each: {
    'api-vip-new': SELDOM,
    'api-vip-reused': SELDOM,
    'api-read-quorum': SELDOM,
    'api-read-cached': SELDOM,
    'api-write': SELDOM,
    'apiserver-<host>': SELDOM,
  },
};
