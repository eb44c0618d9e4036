// The rules for hidden defects. Behaviour decides; a difference that explains it is not reported again.
import type { Defect } from '../../model/finding.ts';
import { answerDefects } from './answers.ts';
import { bootDefects } from './boot.ts';
import { differenceDefects, differencesIn } from './differences.ts';
import type { Inspected } from './inspected.ts';
import { kubeadmDefects } from './kubeadm.ts';
import { pathDefects } from './paths.ts';
import { pinnedDefects } from './pinned.ts';
import { standbyDefects } from './standbys.ts';

export function defectsIn(inspected: Inspected): readonly Defect[] {
  const differences = differencesIn(inspected);
  const { defects, explained } = answerDefects(inspected, differences);
  return [
    ...defects,
    ...differenceDefects(
      inspected,
      differences.filter((one) => !explained.includes(one)),
    ),
    ...standbyDefects(inspected),
    ...pinnedDefects(inspected),
    ...pathDefects(inspected),
    ...bootDefects(inspected),
    ...kubeadmDefects(inspected),
  ];
}
