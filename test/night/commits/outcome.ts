// Compares the end of a job with what the catalogue says about its commit.
import type { RunResultFile } from '../../../harness/judge/result/result.ts';
import type { Harm } from './catalogue.ts';

const SCREEN_LINES = 40;

export interface EndedJob {
  readonly exitCode: number | null;
  readonly screen: string;
  readonly result: {
    readonly scenarios: readonly Pick<RunResultFile['scenarios'][number], 'verdict'>[];
    readonly userFiles?: { readonly findings: readonly { readonly severity: string }[] } | undefined;
  };
}

/** @param harm undefined for a harmless commit, and for the unchanged example */
export function problemsOfJob({ exitCode, screen, result }: EndedJob, harm?: Harm): readonly string[] {
  const expected = harm ? 1 : 0;
  if (exitCode !== expected) return [`exit code ${exitCode}, expected ${expected}`];
  if (!harm) return [];
  const isShown = harm.isMeasured
    ? result.scenarios.some(({ verdict }) => verdict === 'fail')
    : result.userFiles?.findings.some(({ severity }) => severity !== 'note') === true;
  // The list of whose configuration the lab uses names these files in every run.
  const lines = screen.replace(/ Configuration: .*/, '').split('\n');
  const firstScreen = lines.slice(0, SCREEN_LINES).join('\n');
  return [
    ...(isShown ? [] : [harm.isMeasured ? 'no scenario failed' : 'no finding']),
    ...(harm.named.test(firstScreen) ? [] : [`the first screen lacks ${String(harm.named)}`]),
  ];
}
