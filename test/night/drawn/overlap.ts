// Which second faults cannot be injected while the first is in force. A user would not ask for these.
import { impact } from '../../../harness/model/impact.ts';
import type { Description } from '../../../harness/domain/description.ts';
import type { FaultEffect } from '../../../harness/record/events.ts';

interface Located {
  /** As declared. */
  readonly target: string;
  readonly preview: { readonly targets: readonly string[]; readonly effect: FaultEffect };
}

/** @returns undefined if the faults can overlap, or there is only one */
export function whyNoOverlap([first, second]: readonly Located[], design: Description): string | undefined {
  if (!first || !second) return undefined;
  const { targets, effect } = first.preview;
  const atWorst = { hostsDown: (effect.impaired ?? []).map(({ host }) => host) };
  const [quorum] = impact({ design }, [effect, atWorst], ['quorum']);
  if (quorum?.works !== true || effect.etcdRefusesWrites)
    return 'the first fault may take the API, which the second needs';
  const [shared] = second.preview.targets.filter((host) => targets.includes(host));
  return shared === undefined ? undefined : `both faults are on ${shared}`;
}
