// The options of `holdfast inject`. The entries have the same form as those in options.ts.
import { CONSENT_OPTIONS, OUTPUT_OPTIONS } from './options.ts';
import { defineOption, type RequestOf } from './request.ts';
import { BOOLEAN_VALUE, durationUpTo, NAME_VALUE_PAIRS, TEXT_VALUE } from './values.ts';

export const INJECT_OPTIONS = {
  fault: { ...TEXT_VALUE, isRequired: true },
  /** A host name, an alias or a role, or a comma-separated list of those. */
  target: { ...TEXT_VALUE, isRequired: true },
  durationMs: {
    ...defineOption(
      '--for <duration>',
      durationUpTo('1h'),
      'duration of the fault: 500ms, 30s, 2m (maximum: 1h)',
    ),
    isRequired: true,
  },
  params: defineOption(
    '--param <name=value>',
    NAME_VALUE_PAIRS,
    'fault parameter, see holdfast list (repeatable)',
  ),
  limitMs: defineOption(
    '--deadline <duration>',
    durationUpTo('2h'),
    'time after which the fault ends without holdfast (default: --for plus 30s)',
  ),
  cluster: defineOption(
    '--cluster <name>',
    TEXT_VALUE,
    'name or run ID of the cluster, if there are several',
  ),
  force: defineOption(
    '--force',
    BOOLEAN_VALUE,
    'inject into a lab that another holdfast process is using; not for attached clusters',
  ),
  ...CONSENT_OPTIONS,
  ...OUTPUT_OPTIONS,
};

export type InjectRequest = RequestOf<typeof INJECT_OPTIONS> & {
  readonly fault: string;
  readonly target: string;
  readonly durationMs: number;
};
