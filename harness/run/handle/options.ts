// The options of `startLab()` and of its handle. The entries have the same form as those in options/options.ts.
import { z } from 'zod';
import type { CheckName } from '../../judge/verdict/checks/index.ts';
import type { DeclaredFault } from '../../scenario/declared-faults.ts';
import { omit } from '../../util/omit.ts';
import { RUN_OPTIONS, SAFETY_OPTIONS } from '../options/options.ts';
import type { RequestOf } from '../options/request.ts';
import type { WithYamlKeys } from '../options/yaml-keys.ts';
import { durationUpTo, NAME_VALUE_PAIRS, TEXT_LIST_VALUE, TEXT_VALUE } from '../options/values.ts';

/** The tests choose the scenarios, and their runner repeats and distributes them. A lab needs no consent. */
export const START_LAB_OPTIONS = omit(
  RUN_OPTIONS,
  ...(['scenarios', 'base', 'durationMs', 'shard', 'workers', 'repeat', 'retries'] as const),
  ...(Object.keys(SAFETY_OPTIONS) as (keyof typeof SAFETY_OPTIONS)[]),
);

/** The probes end by themselves 30 minutes after the last scenario, and a scenario also needs time for its recovery. */
const DURATION_VALUE = durationUpTo('15m', '1ms');

const TARGET_ERROR = 'a target such as vip-holder, or a list of targets';

export const SCENARIO_OPTIONS = { durationMs: DURATION_VALUE, limits: TEXT_LIST_VALUE };

export const DURING_OPTIONS = {
  ...SCENARIO_OPTIONS,
  fault: TEXT_VALUE,
  target: {
    schema: z.union([z.string(), z.array(z.string()).min(1, TARGET_ERROR)], TARGET_ERROR),
  },
  params: NAME_VALUE_PAIRS,
  checks: TEXT_LIST_VALUE,
  name: TEXT_VALUE,
  hypothesis: TEXT_VALUE,
  timeoutMs: DURATION_VALUE,
};

export const COMMAND_CHECK_OPTIONS = {
  name: { schema: z.string('a text').min(1, 'a text'), isRequired: true },
  command: { schema: z.string('a text').min(1, 'a text'), isRequired: true },
  timeoutMs: DURATION_VALUE,
};

export type LabRequest = RequestOf<typeof START_LAB_OPTIONS>;

export interface LabScenarioOptions {
  /** The duration of each fault, as with `--for`. */
  readonly durationMs?: number | undefined;
  /** Limits such as "api-access outage 5s", in addition to those of the lab. */
  readonly limits?: readonly string[] | undefined;
  /** Ends the scenario and heals its faults. The lab stays usable. */
  readonly signal?: AbortSignal | undefined;
}

type KindWithParams<Declared = DeclaredFault> = Declared extends DeclaredFault
  ? Pick<Declared, 'fault' | 'params'>
  : never;

export type DuringRequest = KindWithParams &
  Omit<LabScenarioOptions, 'durationMs'> & {
    /** A role such as vip-holder, a position such as master2, pods such as pods:shop/app=db, or a host name. */
    readonly target: string | readonly string[];
    /** The same as `for`, in milliseconds. */
    readonly durationMs?: number | undefined;
    /** The same as `timeout`, in milliseconds. */
    readonly timeoutMs?: number | undefined;
    /** Checks in addition to those that apply to every scenario. */
    readonly checks?: readonly CheckName[] | undefined;
    /** The name of the scenario in reports. By default, it is made of the fault and its target. */
    readonly name?: string | undefined;
  };

/** A shell command that must pass before the fault, and decides after the recovery. */
export interface LabCommandCheck {
  readonly name: string;
  readonly command: string;
  /** The default is '1m'. */
  readonly timeout?: string | undefined;
}

interface NoFault {
  readonly fault?: undefined;
  readonly target?: undefined;
  readonly params?: undefined;
}

/** The first argument of `during`. Without a fault, the callback is the only change. */
export type DuringOptions = ((KindWithParams & Pick<DuringRequest, 'target'>) | NoFault) &
  WithYamlKeys<Omit<DuringRequest, keyof NoFault | 'checks'>> & {
    /** The fault lasts at least this long, such as '30s'. The default is '5s', or longer while a probe with a limit has not failed. */
    readonly for?: string | undefined;
    /** The time limit of the callback. The default is '2m'. */
    readonly timeout?: string | undefined;
    /** Checks in addition to those that apply to every scenario. */
    readonly checks?: readonly (CheckName | LabCommandCheck)[] | undefined;
    /** What the scenario expects, in one sentence for the report. */
    readonly hypothesis?: string | undefined;
  };
