// The IPC messages between a handle (lab.ts) and the process that owns its lab (main.ts).
import type { RunResultFile, ScenarioResult } from '../../judge/result/result.ts';
import type { FunctionProbes } from '../../measure/functions/protocol.ts';
import { EnvironmentError, EXIT_CODES, explainError, HoldfastError, UsageError } from '../../util/errors.ts';
import type { WithYamlKeys } from '../options/yaml-keys.ts';
import type { DuringOptions, LabRequest, LabScenarioOptions } from './options.ts';

export interface StartedLab {
  /** The run ID of the lab, by which commands such as `holdfast exec --cluster` refer to it. */
  readonly cluster: string;
  /** The path of a kubeconfig that reaches the API through the VIP, until the lab is stopped. */
  readonly kubeconfig: string;
  /** The path of the folder with the journal and the reports. */
  readonly folder: string;
}

/** The entry of the scenario in result.json, and what a failed assertion should show. */
export type LabScenarioResult = ScenarioResult & {
  /** The verdict, its reasons and the path of the report, in a few lines. */
  readonly summary: string;
  /** The path of report.html. */
  readonly report: string;
};

export interface LabOutcome {
  /** The contents of result.json, with all scenarios of the handle. */
  readonly result: RunResultFile;
  readonly folder: string;
}

/** What a handle needs in addition, for its probes. */
export interface OpenedLab extends StartedLab {
  /** A free path for a socket, in a folder that the owner removes. */
  readonly socket: string;
  /** The subjects that a limit can have without any function. */
  readonly subjects: readonly string[];
}

/** The options of a call, with what the handle knows about the calling test. */
export interface FromTest<Options> {
  readonly options: Options;
  readonly title?: string | undefined;
  readonly functions?: FunctionProbes | undefined;
  /** The test's working directory, in which its checks run. */
  readonly folder?: string | undefined;
}

/** The calls that a handle can make. Only one of `run` and `during` may be pending. */
export interface OwnerCalls {
  start(request: WithYamlKeys<LabRequest>): Promise<OpenedLab>;
  url(service: string): Promise<string>;
  run(
    wanted: FromTest<WithYamlKeys<LabScenarioOptions>> & { readonly scenario: string },
  ): Promise<LabScenarioResult>;
  during(wanted: FromTest<DuringOptions>): Promise<LabScenarioResult>;
}

export type HandleMessage =
  | {
      readonly type: 'call';
      readonly id: number;
      readonly name: keyof OwnerCalls;
      readonly argument: unknown;
    }
  /** `id` is that of the call of `during`. */
  | { readonly type: 'callback ended'; readonly id: number; readonly failure: string | undefined }
  | { readonly type: 'cancel'; readonly id: number; readonly reason: string }
  | { readonly type: 'stop' };

export type OwnerMessage =
  | { readonly type: 'note'; readonly text: string }
  | { readonly type: 'answer'; readonly id: number; readonly value?: unknown; readonly error?: SentError }
  | {
      readonly type: 'injected';
      readonly id: number;
      readonly targets: readonly string[];
      readonly timeoutMs: number;
    }
  /** The last message. */
  | { readonly type: 'ended'; readonly outcome?: LabOutcome; readonly error?: SentError | undefined };

export interface SentError {
  readonly message: string;
  readonly exitCode: number;
  readonly hint: string | undefined;
}

/** The message includes the causes and hints, because test runners show little else. */
export function toSentError(thrown: unknown): SentError {
  const { exitCode = EXIT_CODES.inconclusive, hint } = thrown instanceof HoldfastError ? thrown : {};
  return { message: explainError(thrown), exitCode, hint };
}

export function fromSentError({ message, exitCode, hint }: SentError): HoldfastError {
  const options = hint === undefined ? {} : { hint };
  if (exitCode === EXIT_CODES.usage) return new UsageError(message, options);
  return new (exitCode === EXIT_CODES.environment ? EnvironmentError : HoldfastError)(message, options);
}

export function stoppedError(): HoldfastError {
  return new HoldfastError('the lab has been stopped');
}
