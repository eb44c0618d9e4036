// After a drill, an API that answers is not enough: the cluster must work as it did before.
import { capitalize } from '../../../util/text.ts';
import { type Check, fail, inconclusive, listing, pass } from '../check.ts';
import { wholePartsOfRecord } from '../drill/drill.ts';
import { drillPlanOf } from '../../timeline/drill-view.ts';

export const clusterWhole = {
  name: 'cluster-whole',
  question:
    'After a drill, is there one cluster with its Secrets, working watches, new pods and its redundancy?',
  limit: 'everything works as before the drill',
  subject: 'steady state',
  judge(record) {
    if (!drillPlanOf(record)) return undefined;
    const parts = wholePartsOfRecord(record);
    if (parts.length === 0) return inconclusive('The cluster was not examined after the drill.');
    const texts = (holds: boolean | undefined): string[] =>
      parts.flatMap((one) => (one.holds === holds ? one.text : []));
    const [broken, unknown] = [texts(false), texts(undefined)];
    if (broken.length > 0) return { ...fail(listing(broken.map(capitalize))), summary: broken[0] };
    if (unknown.length > 0) return inconclusive(listing(unknown.map(capitalize)));
    return pass(`${capitalize(texts(true).join('; '))}.`);
  },
} as const satisfies Check;
