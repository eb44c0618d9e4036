// The scenario with which `run --base` begins.
import { scenario } from '../definition.ts';

export const commitScenario = scenario({
  hypothesis:
    'Applying this commit to the running cluster keeps its clients within their limits, and leaves it whole.',
  faults: {},
  order: [],
  drill: { runbook: { folder: '.', isCommit: true } },
  body: () => Promise.resolve(),
});
