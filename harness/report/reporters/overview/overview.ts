// Defines the first screen of a report as plain data. The page, the terminal, report.md and notifications lay out the same overview.
import type { RowResult } from '../../../judge/account/trials.ts';
import type { Verdict } from '../../../judge/result/verdict.ts';

/** The result of the CI job. `worse` means that every scenario passed, but `holdfast trend --gate` fails. */
export type JobStatus = Verdict | 'worse' | 'watched';

/** The only words that a row uses for its result, from worst to best. */
export const RESULT_WORDS = {
  fails: 'Fails',
  unclear: 'Unclear',
  weak: 'Weak spot',
  recovers: 'Recovers',
  survives: 'Survives',
} as const satisfies Record<RowResult, string>;

export type Tone = 'good' | 'bad' | 'unsure' | 'plain';

export const TONE_BY_STATUS: Readonly<Record<JobStatus, Tone>> = {
  pass: 'good',
  fail: 'bad',
  worse: 'bad',
  inconclusive: 'unsure',
  invalid: 'unsure',
  watched: 'plain',
};

export const TONE_BY_RESULT: Readonly<Record<RowResult, Tone>> = {
  fails: 'bad',
  unclear: 'unsure',
  weak: 'unsure',
  recovers: 'good',
  survives: 'good',
};

export interface Answer {
  readonly question: string;
  /** The answer in a few words. */
  readonly lead: string;
  /** Whole sentences. */
  readonly lines: readonly string[];
  readonly tone?: Tone;
}

/** A place in the user's files. */
export interface FilePlace {
  /** A text such as "cp-1/etc/keepalived/check.sh:5 and 2 more copies". */
  readonly name: string;
  readonly line?: string | undefined;
}

export interface Advice {
  /** What is wrong, without a full stop. */
  readonly why: string;
  /** What to do. It is empty if there is nothing to do. */
  readonly what: string;
  readonly places?: readonly FilePlace[];
  /** The ID of the cause, if the advice is its remedy. */
  readonly cause?: string;
}

export interface OverviewRow {
  readonly result: RowResult | undefined;
  readonly label: string;
  /** A second name, such as the failure that a test injected. */
  readonly remark?: string | undefined;
  /** A link to the details of the scenario. */
  readonly href?: string | undefined;
  /** What the failure cost, such as "API down for 3.5 s". */
  readonly figure: string;
  /** The length is Infinity if the outage did not end by itself. */
  readonly bar?: { readonly ms: number; readonly isPartial: boolean } | undefined;
  /** `ms` is absent if the limit is not about the length of the outage. */
  readonly limit?: { readonly text: string; readonly ms?: number } | undefined;
  readonly notes: readonly string[];
  readonly isWorse?: boolean;
}

export interface RowGroup {
  /** Stands above a group that has only rows, or only causes. */
  readonly heading?: string | undefined;
  /** The causes of these rows that the overview has not named yet. */
  readonly causes: readonly Advice[];
  readonly rows: readonly OverviewRow[];
}

export interface PictureSpan {
  /** Milliseconds since the failure began. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly kind: 'works' | 'down' | 'partial' | 'fault' | 'state';
  readonly label?: string | undefined;
}

/** A simplified timeline of one failure. */
export interface Picture {
  /** Why this failure was chosen, such as "The worst failure". */
  readonly caption: string;
  readonly title: string;
  readonly href: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly lanes: readonly { readonly name: string; readonly spans: readonly PictureSpan[] }[];
  readonly marks: readonly {
    readonly atMs: number;
    readonly kind: 'limit' | 'repair';
    readonly label: string;
  }[];
}

export interface Overview {
  readonly status: JobStatus;
  /** One sentence about the cluster. */
  readonly headline: string;
  /** The cluster, its release and the date. */
  readonly about: string;
  /** What it survives, what that cost, and what has changed. */
  readonly answers: readonly Answer[];
  readonly action: Advice;
  readonly picture?: Picture | undefined;
  /** The heading of the rows' labels. */
  readonly rowsAre: string;
  readonly groups: readonly RowGroup[];
  /** The rows that need no attention. */
  readonly folded: { readonly title: string; readonly rows: readonly OverviewRow[] };
}

export const NOTHING_TO_DO: Advice = {
  why: 'Nothing needs to be done',
  what: '',
};
