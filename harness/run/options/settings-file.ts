// Reads holdfast.yaml, which holds a project's clusters, probes, limits and notifications for everyone who runs holdfast there.
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { z } from 'zod';
import {
  type Inventory,
  inventoryFromFileData,
  inventoryProblems,
  inventorySchema,
} from '../../cluster/survey/inventory.ts';
import { LocatedYaml } from '../../config/located-yaml.ts';
import { findSettingsFile } from '../../config/project.ts';
import { readUserFile } from '../../config/user-file.ts';
import { isMapping, parseYaml, withoutKeys } from '../../config/yaml-documents.ts';
import type { AcceptedFinding } from '../../domain/finding.ts';
import type { TopologyProblem } from '../../domain/topology/rules.ts';
import { clusterNameSchema, topologySchema } from '../../domain/topology/schema.ts';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import { parseLimit } from '../../judge/promise/limits.ts';
import { defineUserProbe } from '../../measure/probes/user-probes.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { baselinesSchema } from '../../report/baseline-file.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { expandEnvVariables, unsetVariables } from '../../util/environment.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { acceptSchema, acceptedFindingsIn, acceptedWeaknessesIn } from './accept.ts';
import { limitOfEntry } from './yaml-keys.ts';

export interface ProjectSettings {
  /** The inventories of existing clusters, by cluster name. */
  readonly clusters: Readonly<Record<string, Inventory>>;
  readonly probes: readonly ProbeDefinition[];
  readonly limits: readonly string[];
  readonly notify: readonly WebhookNotification[];
  /** The accepted violations. Undefined if the file has no key `accept`. */
  readonly accept?: readonly AcceptedWeakness[];
  /** The accepted findings. Undefined if the file has no key `accept`. */
  readonly acceptFindings?: readonly AcceptedFinding[];
  /** The path of the settings file, or undefined if there is none. */
  readonly file?: string;
}

/** A webhook that receives the summary of a run. */
export interface WebhookNotification {
  /** The webhook's URL, which may refer to environment variables. */
  readonly url: string;
  readonly format: 'json' | 'slack';
  readonly when: 'always' | 'problem';
}

const MIN_PROBE_DURATION_MS = 100;
const MAX_PROBE_DURATION_MS = 60_000;
/** A Prometheus response contains this text only if the query has a result. A query whose condition is false has an empty result. */
const PROMETHEUS_RESULT_MARKER = '"result":[{';
const PROMETHEUS_INTERVAL_MS = 1_000;

const text = z.string({ error: 'a text' }).min(1, { error: 'a text' });
const probeDurationSchema = text
  .refine((value) => isBetween(parseDurationMs(value), MIN_PROBE_DURATION_MS, MAX_PROBE_DURATION_MS), {
    error: 'a duration from 100ms to 60s, such as 500ms',
  })
  .describe('such as 500ms or 2s');
const httpAccessFields = {
  headers: z
    .record(text, text, { error: 'a mapping, such as { Authorization: "Bearer ${TOKEN}" }' })
    .exactOptional()
    .describe('sent with each request, and never recorded'),
  ca: text.exactOptional().describe('file with further trusted certificates (PEM)'),
};

const probeSettingsSchema = z.strictObject(
  {
    url: text.describe('an http or https URL, tcp://<host>:<port> or exec:<command>'),
    expect: z
      .union([z.int(), text], { error: 'a status such as 200, or a text in the answer' })
      .exactOptional()
      .describe('a status, or text in the answer; default: any status from 200 to 299'),
    every: probeDurationSchema.exactOptional(),
    timeout: probeDurationSchema.exactOptional(),
    ...httpAccessFields,
  },
  { error: 'a mapping, such as { url: https://shop.example.com/health }' },
);

const notificationSchema = z.strictObject(
  {
    url: text,
    format: z.enum(['json', 'slack'], { error: 'json or slack' }).exactOptional().describe('default: json'),
    when: z
      .enum(['always', 'problem'], { error: 'always or problem' })
      .exactOptional()
      .describe('problem: only if the run did not pass, was worse or left something behind; default: always'),
  },
  { error: 'a mapping, such as { url: "${SLACK_WEBHOOK}", format: slack }' },
);

const settingsSchema = z.strictObject(
  {
    clusters: z
      .record(clusterNameSchema, inventorySchema, { error: 'a mapping of names to inventories' })
      .exactOptional()
      .describe('existing clusters by name, for holdfast run --cluster <name> (docs/attach.md)'),
    probes: z
      .record(text, probeSettingsSchema, { error: 'a mapping of names to probes' })
      .exactOptional()
      .describe('additional probes for your applications, by name; every run measures them'),
    limits: z
      .record(text, z.union([text, z.number()]), { error: 'a mapping, such as { api-access outage: 5s }' })
      .exactOptional()
      .describe(
        'outage and availability limits that must be kept: { api-access outage in single-failures: 15s, checkout availability: 99.5% }',
      ),
    prometheus: z
      .strictObject(
        {
          url: text,
          ...httpAccessFields,
          queries: z.record(text, text, { error: 'a mapping of names to queries' }),
        },
        { error: 'a mapping with url and queries' },
      )
      .exactOptional()
      .describe('queries that must return a result before, during and after each fault'),
    notify: z.array(notificationSchema, { error: 'a list' }).exactOptional(),
    accept: acceptSchema
      .exactOptional()
      .describe(
        'findings and violations that fail neither lint nor a run; holdfast lint --accept and holdfast judge --accept add them',
      ),
    baseline: baselinesSchema
      .exactOptional()
      .describe('the state that holdfast trend compares runs with; holdfast trend --accept writes it'),
  },
  { error: 'a mapping with keys such as probes and limits' },
);

type SettingsFileContent = z.infer<typeof settingsSchema>;

/** Returns the JSON Schema that is published as docs/settings.schema.json, for completion in editors. */
export function settingsJsonSchema(): z.core.JSONSchema.JSONSchema {
  return z.toJSONSchema(settingsSchema, { unrepresentable: 'any' });
}

const EMPTY_SETTINGS: ProjectSettings = { clusters: {}, probes: [], limits: [], notify: [] };

/**
 * @param path the settings file; by default the project's holdfast.yaml, unless that file is a topology or an inventory
 * @throws UsageError that lists every problem with its file, line and column
 */
export function loadSettings(path?: string, topology?: string): ProjectSettings {
  const name = path ?? findSettingsFile(topology);
  if (name === undefined) return EMPTY_SETTINGS;
  if (!existsSync(name)) throw new UsageError(`no settings file ${name}`);
  const yaml = readUserFile(name, 'settings file');
  return path === undefined && isTopologyOrInventory(yaml)
    ? EMPTY_SETTINGS
    : { ...parseSettings(yaml, name), file: name };
}

/**
 * Reads only the limits, so that it needs none of the variables that the other keys refer to.
 * @throws UsageError as `loadSettings` does
 */
export function loadLimits(path: string): readonly string[] {
  const yaml = readUserFile(path, 'settings file');
  return isTopologyOrInventory(yaml) ? [] : parseSettings(yaml, path, 'limits').limits;
}

/** Detects a topology or an inventory, because users may name such a file holdfast.yaml too. */
export function isTopologyOrInventory(yaml: string): boolean {
  const keys = Object.keys(parseYaml(yaml).documents[0]?.value ?? {});
  if (keys.length === 0 || keys.some((key) => key in settingsSchema.shape)) return false;
  // Apart from `hosts`, one topology key does not prove that the file is a topology, because the other keys may be misspelt settings.
  return keys.includes('hosts') || keys.every((key) => key in topologySchema.shape);
}

function clustersOf(
  data: z.infer<typeof settingsSchema>,
  folder: string,
  problems: TopologyProblem[],
): ProjectSettings['clusters'] {
  const clusters = Object.entries(data.clusters ?? {}).map(([name, inventory]) => {
    for (const { path, text } of inventoryProblems(inventory))
      problems.push({ path: ['clusters', name, ...path], text });
    return [name, inventoryFromFileData(expandEnvironmentVariables(inventory), name, folder)] as const;
  });
  return Object.fromEntries(clusters);
}

export function parseSettings(yaml: string, fileName: string, only?: 'limits'): ProjectSettings {
  const file = new LocatedYaml(yaml, fileName, {
    what: 'settings file',
    hint: 'see docs/settings.md for an example',
  });
  const unset = unsetVariableProblems(file.value, []).filter(({ path: [key] }) => key === (only ?? key));
  const problems = [...unset, ...file.problems(settingsSchema)];
  // The invalid entries are removed and the rest is checked further, so that a single error message lists every mistake.
  const validPart = settingsSchema.safeParse(problems.reduce(withoutInvalidEntry, file.value));
  if (!validPart.success) throw file.unusable(problems);
  const { data } = validPart;
  const folder = dirname(resolve(fileName));
  const readOrRecordProblem = <T>(path: TopologyProblem['path'], read: () => T): readonly T[] => {
    try {
      return [read()];
    } catch (thrown) {
      problems.push({ path, text: asError(thrown).message });
      return [];
    }
  };
  const written = Object.entries(data.limits ?? {}).flatMap(([what, value]) =>
    readOrRecordProblem(
      ['limits', what],
      () => parseLimit(limitOfEntry([what, expandEnvVariables(String(value))])).text,
    ),
  );
  const hasLimit = (name: string): boolean => written.some((limit) => limit.startsWith(`${name} `));
  const queriesWithoutLimit = Object.keys(data.prometheus?.queries ?? {}).filter((name) => !hasLimit(name));
  const limits = [...written, ...queriesWithoutLimit.map((name) => `${name} outage 0s`)];
  if (only && problems.length > 0) throw file.unusable(problems);
  if (only) return { ...EMPTY_SETTINGS, limits };
  const probes = [
    ...Object.entries(data.probes ?? {}).flatMap(([name, { every, timeout, ca, ...rest }]) =>
      readOrRecordProblem(['probes', name], () =>
        defineUserProbe({
          name,
          ...rest,
          ...(ca !== undefined && { ca: resolve(folder, ca) }),
          ...(every !== undefined && { intervalMs: parseDurationMs(every) ?? 0 }),
          ...(timeout !== undefined && { timeoutMs: parseDurationMs(timeout) ?? 0 }),
        }),
      ),
    ),
    ...prometheusProbesOf(data, folder).flatMap((query) =>
      readOrRecordProblem(['prometheus', 'queries', query.name], () => defineUserProbe(query)),
    ),
  ];
  const clusters = clustersOf(data, folder, problems);
  if (problems.length > 0) throw file.unusable(problems);
  return {
    clusters,
    probes,
    limits,
    notify: (data.notify ?? []).map((one) => ({ format: 'json', when: 'always', ...one })),
    ...(data.accept && {
      accept: acceptedWeaknessesIn(data.accept),
      acceptFindings: acceptedFindingsIn(data.accept),
    }),
  };
}

/** Converts each Prometheus query to an HTTP probe that succeeds only if the query has a result. */
function prometheusProbesOf(
  { prometheus }: SettingsFileContent,
  folder: string,
): readonly Parameters<typeof defineUserProbe>[0][] {
  if (!prometheus) return [];
  const { url, queries, ca, ...rest } = prometheus;
  return Object.entries(queries).map(([name, query]) => ({
    name,
    url: `${url.replace(/\/$/, '')}/api/v1/query?query=${encodeURIComponent(expandEnvVariables(query))}`,
    expect: PROMETHEUS_RESULT_MARKER,
    intervalMs: PROMETHEUS_INTERVAL_MS,
    ...(ca !== undefined && { ca: resolve(folder, ca) }),
    ...rest,
  }));
}

/** Expands the environment variables in all strings, except in power commands, which the shell expands when it runs them. */
function expandEnvironmentVariables<T>(value: T): T {
  if (typeof value === 'string') return expandEnvVariables(value) as T;
  if (Array.isArray(value)) return value.map(expandEnvironmentVariables) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(
      ([key, one]) => [key, key === 'power' ? one : expandEnvironmentVariables(one)] as const,
    ),
  ) as T;
}

/** Returns the file's content without the entry that has the problem, such as one probe or one limit. */
function withoutInvalidEntry(
  file: unknown,
  { path: [key = '', name = ''] }: Pick<TopologyProblem, 'path'>,
): unknown {
  if (!isMapping(file)) return {};
  const entries = file[key];
  return isMapping(entries) && name !== '' && key !== 'prometheus'
    ? { ...file, [key]: withoutKeys(entries, [String(name)]) }
    : withoutKeys(file, [String(key)]);
}

/** Returns a problem for every reference to an environment variable that is not set. */
function unsetVariableProblems(value: unknown, path: TopologyProblem['path']): readonly TopologyProblem[] {
  if (typeof value === 'string') {
    return unsetVariables(value).map((name) => ({
      path,
      text: `the environment variable ${name} is not set`,
    }));
  }
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, one]) =>
    unsetVariableProblems(one, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}

function isBetween(value: number | undefined, least: number, most: number): boolean {
  return value !== undefined && value >= least && value <= most;
}
