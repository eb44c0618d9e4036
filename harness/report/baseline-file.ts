// Reads and renders the key `baseline` of holdfast.yaml, in which users commit the accepted state of each cluster.
import { existsSync } from 'node:fs';
import { Document, isPair, isScalar, visit } from 'yaml';
import { z } from 'zod';
import { LocatedYaml, valueAtPath } from '../config/located-yaml.ts';
import { findSettingsFile } from '../config/project.ts';
import { readUserFile } from '../config/user-file.ts';
import { DATA_CHECK_NAMES } from '../judge/verdict/checks/index.ts';
import type { RunResultFile } from '../judge/result/result.ts';
import { UsageError } from '../util/errors.ts';
import type { AcceptedBaseline } from './trend/regressions.ts';

/** Earlier versions kept the baselines in this file. */
export const FORMER_BASELINE_FILE = 'holdfast-baseline.yaml';
const MAX_INLINE_YAML_ITEMS = 5;

/** The baselines, keyed by the kind of run: its topology, Kubernetes release and provider. */
export type Baselines = Readonly<Record<string, AcceptedBaseline>>;

const INVALID_SECONDS_ERROR = { error: 'a number of seconds that is not negative, or never' };
const secondsOrNeverSchema = z.union(
  [z.number().nonnegative(INVALID_SECONDS_ERROR), z.literal('never')],
  INVALID_SECONDS_ERROR,
);
const acceptableCheckSchema = z.string().refine((name) => !DATA_CHECK_NAMES.includes(name), {
  error: 'another check: lost or wrong data cannot be accepted',
});
const acceptableViolationSchema = z.string().refine((kind) => kind !== 'data', {
  error: 'another violation: lost or wrong data cannot be accepted',
});
export const baselinesSchema = z.record(
  z.string(),
  z.strictObject({
    rules: z.int().optional(),
    failedChecks: z.record(z.string(), z.array(acceptableCheckSchema)),
    violations: z.record(z.string(), z.array(acceptableViolationSchema)).optional(),
    seconds: z.record(z.string(), z.record(z.string(), secondsOrNeverSchema)),
  }),
);

/**
 * Reads the baselines from the former file in the current folder, and from the settings file, which takes precedence.
 * @throws UsageError that lists every problem with its file, line and column
 */
export function readBaselines(settings: string | undefined): Baselines {
  const stored = [FORMER_BASELINE_FILE, settings].flatMap((path) =>
    path !== undefined && existsSync(path) ? Object.entries(readStoredBaselines(path)) : [],
  );
  return mapValues(Object.fromEntries(stored), ({ seconds, ...outcomes }) => ({
    ...outcomes,
    timesMs: mapValues(seconds, (group) =>
      mapValues(group, (one) => (one === 'never' ? Infinity : one * 1000)),
    ),
  }));
}

function readStoredBaselines(path: string): z.infer<typeof baselinesSchema> {
  const file = new LocatedYaml(readUserFile(path, 'baseline'), path, {
    what: 'baseline',
    hint: 'correct the file, or delete its baseline and run holdfast trend --accept',
  });
  // The former file has the key too if it is a copy of proposed-baseline.yaml.
  if (valueAtPath(file.value, ['baseline']) !== undefined)
    return file.parse(z.object({ baseline: baselinesSchema })).baseline;
  return path === FORMER_BASELINE_FILE ? file.parse(baselinesSchema) : {};
}

/** Reads the baselines, but treats an invalid file as empty, so that the run still gets its report. `holdfast trend` prints the error. */
export function readBaselinesOrEmpty(run?: Pick<RunResultFile['run'], 'topologyFile'>): Baselines {
  try {
    return readBaselines(findSettingsFile(run?.topologyFile));
  } catch (thrown) {
    if (thrown instanceof UsageError) return {};
    throw thrown;
  }
}

export function renderBaselinesYaml(baselines: Baselines): string {
  const content = mapValues(baselines, ({ timesMs, ...outcomes }) => ({
    ...outcomes,
    seconds: mapValues(timesMs, (group) =>
      mapValues(group, (ms) => (ms === Infinity ? 'never' : Math.ceil(Math.round(ms) / 100) / 10)),
    ),
  }));
  const document = new Document(
    { baseline: content },
    { sortMapEntries: true, aliasDuplicateObjects: false },
  );
  // One line for each scenario keeps the file short.
  visit(document, {
    Collection(_, node) {
      node.flow =
        node.items.length <= MAX_INLINE_YAML_ITEMS &&
        node.items.every((item) => isScalar(isPair(item) ? item.value : item));
    },
  });
  return document.toString({ lineWidth: 0 });
}

function mapValues<From, To>(
  record: Readonly<Record<string, From>>,
  map: (value: From) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]));
}
