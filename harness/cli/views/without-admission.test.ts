import { budget, testCases } from '../../../test/support/removal-cases.ts';
import { podsOf } from '../../../test/support/workloads.ts';
import { mapPods, type PodAdmission } from '../../domain/workloads/pods.ts';
import { omit } from '../../util/omit.ts';
import { renderLintWithoutReport } from './without.ts';

const REFUSED: PodAdmission = { outcome: 'refused', because: 'refused by a policy' };
const DOUBTFUL: PodAdmission = { outcome: 'doubtful', because: 'a policy is new' };
const web = (on: string, admission: PodAdmission) => ({ apps: { web: { on, admission } } });

testCases(
  [
    ['a refusal', 'no', 'no', 'down until its pods are admitted refused by a policy', web('w-3', REFUSED)],
    ['a refused replica', 'yes', 'no', 'the API refuses the new pods of 1 workload', web('w-1 w-3', REFUSED)],
    [
      'a doubt',
      'no',
      'cannot tell',
      'now. shop/web cannot tell: a policy is new [admission-not-checked] To go on',
      web('w-3', DOUBTFUL),
    ],
    [
      'a doubt about a replica',
      'yes',
      'cannot tell',
      '1 of 2 pods; cannot tell for how long',
      web('w-1 w-3', DOUBTFUL),
    ],
    [
      'an accepted doubt, under a budget',
      'no',
      'yes',
      'Not checked: whether the API admits new pods of shop/web: a policy is new (accepted: known)',
      { ...web('w-3 w-3', DOUBTFUL), budgets: [budget('web', 1, 2)], accept: ['admission-not-checked: *'] },
    ],
    [
      'a refusal is no doubt',
      'no',
      'no',
      '[workload-on-one-node]',
      { ...web('w-3', REFUSED), accept: ['admission-not-checked: *'] },
    ],
    [
      'a workload that may stop',
      'yes',
      'yes',
      'a policy is new accepted: known',
      { ...web('w-3', DOUBTFUL), accept: ['workload-on-one-node: shop/web'] },
    ],
    [
      'a full quota',
      'no',
      'yes',
      'its quota is full while',
      web('w-3', { outcome: 'admitted', needsFreedQuota: true }),
    ],
    [
      'a snapshot without answers of admission',
      'no',
      'yes',
      'Not checked: whether the API admits new pods of shop/web: the API was not asked',
      { more: { pods: mapPods(podsOf({ web: { on: 'w-3' } }), (pod) => omit(pod, 'admission')) } },
    ],
  ],
  renderLintWithoutReport,
);
