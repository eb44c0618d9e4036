// Reads holdfast.yaml, which holds a project's clusters, probes, limits and notifications for everyone who runs holdfast there.
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { z } from 'zod';
import {
  type Inventory,
  inventoryFrom,
  inventoryProblems,
  inventorySchema,
} from '../../cluster/survey/inventory.ts';
import { LocatedYaml } from '../../config/located-yaml.ts';
import { readUserFile } from '../../config/user-file.ts';
import { isMapping, parseYaml, withoutKeys } from '../../config/yaml-documents.ts';
import { parseLimit } from '../../judge/limits.ts';
import { ownProbe } from '../../measure/probes/own-probes.ts';
import type { Problem } from '../../domain/topology/rules.ts';
import { clusterName, topologySchema } from '../../domain/topology/schema.ts';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { durationOf } from '../../util/duration.ts';
import { fromEnvironment, unsetVariables } from '../../util/environment.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { acceptSchema, weaknessesAmong } from './accept.ts';

export const SETTINGS_FILE = 'holdfast.yaml';
const SETTINGS_FILES = [SETTINGS_FILE, 'holdfast.yml'];

export interface Settings {
  /** The inventories of existing clusters, by cluster name. */
  readonly clusters: Readonly<Record<string, Inventory>>;
  readonly probes: readonly ProbeDefinition[];
  readonly limits: readonly string[];
  readonly notify: readonly Notification[];
  /** The accepted weaknesses. Undefined if the file has no key `accept`. */
  readonly accept?: readonly AcceptedWeakness[];
  /** The path of the settings file, or undefined if there is none. */
  readonly file?: string;
}

/** A webhook that receives the summary of a run. */
export interface Notification {
  /** The webhook's URL, which may refer to environment variables. */
  readonly url: string;
  readonly format: 'json' | 'slack';
  readonly when: 'always' | 'problem';
}

const SHORTEST_MS = 100;
const LONGEST_MS = 60_000;
/** A Prometheus response contains this text only if the query has a result. A query whose condition is false has an empty result. */
const HOLDS = '"result":[{';
const PROMETHEUS_INTERVAL_MS = 1_000;

const text = z.string({ error: 'a text' }).min(1, { error: 'a text' });
const duration = text
  .refine((value) => isBetween(durationOf(value), SHORTEST_MS, LONGEST_MS), {
    error: 'a duration from 100ms to 60s, such as 500ms',
  })
  .describe('such as 500ms or 2s');
const access = {
  headers: z
    .record(text, text, { error: 'a mapping, such as { Authorization: "Bearer ${TOKEN}" }' })
    .exactOptional()
    .describe('sent with each request, and never recorded'),
  ca: text.exactOptional().describe('file with further trusted certificates (PEM)'),
};

const probe = z.strictObject(
  {
    url: text.describe('an http or https URL, tcp://<host>:<port> or exec:<command>'),
    expect: z
      .union([z.int(), text], { error: 'a status such as 200, or a text in the answer' })
      .exactOptional()
      .describe('a status, or text in the answer; default: any status from 200 to 299'),
    every: duration.exactOptional(),
    timeout: duration.exactOptional(),
    ...access,
  },
  { error: 'a mapping, such as { url: https://shop.example.com/health }' },
);

const notification = z.strictObject(
  {
    url: text,
    format: z.enum(['json', 'slack'], { error: 'json or slack' }).exactOptional().describe('default: json'),
    when: z
      .enum(['always', 'problem'], { error: 'always or problem' })
      .exactOptional()
      .describe('problem: only if the run did not pass or left something behind; default: always'),
  },
  { error: 'a mapping, such as { url: "${SLACK_WEBHOOK}", format: slack }' },
);

const schema = z.strictObject(
  {
    clusters: z
      .record(clusterName, inventorySchema, { error: 'a mapping of names to inventories' })
      .exactOptional()
      .describe('existing clusters by name, for holdfast run --cluster <name> (docs/attach.md)'),
    probes: z
      .record(text, probe, { error: 'a mapping of names to probes' })
      .exactOptional()
      .describe('additional probes for your applications, by name; every run measures them'),
    limits: z
      .record(text, z.union([text, z.number()]), { error: 'a mapping, such as { api outage: 5s }' })
      .exactOptional()
      .describe(
        'outage and availability limits that must be kept: { api outage: 5s, checkout availability: 99.5% }',
      ),
    prometheus: z
      .strictObject(
        {
          url: text,
          ...access,
          queries: z.record(text, text, { error: 'a mapping of names to queries' }),
        },
        { error: 'a mapping with url and queries' },
      )
      .exactOptional()
      .describe('queries that must return a result before, during and after each fault'),
    notify: z.array(notification, { error: 'a list' }).exactOptional(),
    accept: acceptSchema
      .exactOptional()
      .describe(
        'findings that do not change the exit code of holdfast lint, and known weaknesses that do not fail a run',
      ),
  },
  { error: 'a mapping with keys such as probes and limits' },
);

type SettingsFile = z.infer<typeof schema>;

/** Returns the JSON Schema that is published as docs/settings.schema.json, for completion in editors. */
export function settingsJsonSchema(): z.core.JSONSchema.JSONSchema {
  return z.toJSONSchema(schema, { unrepresentable: 'any' });
}

const NO_SETTINGS: Settings = { clusters: {}, probes: [], limits: [], notify: [] };

/** Returns the name of the settings file in the current folder, or undefined if there is none. */
export function settingsFile(): string | undefined {
  return SETTINGS_FILES.find((name) => existsSync(name));
}

/**
 * @param path the settings file; by default holdfast.yaml in the current folder, unless that file is a topology or an inventory
 * @throws UsageError that lists every problem with its file, line and column
 */
export function loadSettings(path?: string): Settings {
  const name = path ?? settingsFile();
  if (name === undefined) return NO_SETTINGS;
  if (!existsSync(name)) throw new UsageError(`no settings file ${name}`);
  const yaml = readUserFile(name, 'settings file');
  return path === undefined && describesHosts(yaml)
    ? NO_SETTINGS
    : { ...parseSettings(yaml, name), file: name };
}

/** Detects a topology or an inventory, because users may name such a file holdfast.yaml too. */
function describesHosts(yaml: string): boolean {
  const keys = Object.keys(parseYaml(yaml).documents[0]?.value ?? {});
  if (keys.length === 0 || keys.some((key) => key in schema.shape)) return false;
  // Apart from `hosts`, one topology key does not prove that the file is a topology, because the other keys may be misspelt settings.
  return keys.includes('hosts') || keys.every((key) => key in topologySchema.shape);
}

export function parseSettings(yaml: string, fileName: string): Settings {
  const file = new LocatedYaml(yaml, fileName, {
    what: 'settings file',
    hint: 'see docs/settings.md for an example',
  });
  const problems = [...unset(file.value, []), ...file.problems(schema)];
  // The invalid entries are removed and the rest is checked further, so that a single error message lists every mistake.
  const sound = schema.safeParse(problems.reduce(withoutEntry, file.value));
  if (!sound.success) throw file.unusable(problems);
  const { data } = sound;
  const folder = dirname(resolve(fileName));
  const noted = <T>(path: Problem['path'], read: () => T): readonly T[] => {
    try {
      return [read()];
    } catch (thrown) {
      problems.push({ path, text: asError(thrown).message });
      return [];
    }
  };
  const probes = [
    ...Object.entries(data.probes ?? {}).flatMap(([name, { every, timeout, ca, ...rest }]) =>
      noted(['probes', name], () =>
        ownProbe({
          name,
          ...rest,
          ...(ca !== undefined && { ca: resolve(folder, ca) }),
          ...(every !== undefined && { intervalMs: durationOf(every) ?? 0 }),
          ...(timeout !== undefined && { timeoutMs: durationOf(timeout) ?? 0 }),
        }),
      ),
    ),
    ...queriesOf(data, folder).flatMap((query) =>
      noted(['prometheus', 'queries', query.name], () => ownProbe(query)),
    ),
  ];
  const limits = Object.entries(data.limits ?? {}).flatMap(([what, value]) =>
    noted(['limits', what], () => parseLimit(`${what} ${fromEnvironment(String(value))}`).text),
  );
  const hasLimit = (name: string): boolean => limits.some((limit) => limit.startsWith(`${name} `));
  const held = Object.keys(data.prometheus?.queries ?? {}).filter((name) => !hasLimit(name));
  const clusters = Object.entries(data.clusters ?? {}).map(([name, inventory]) => {
    for (const { path, text } of inventoryProblems(inventory))
      problems.push({ path: ['clusters', name, ...path], text });
    return [name, inventoryFrom(withVariables(inventory), name, folder)] as const;
  });
  if (problems.length > 0) throw file.unusable(problems);
  return {
    clusters: Object.fromEntries(clusters),
    probes,
    limits: [...limits, ...held.map((name) => `${name} outage 0s`)],
    notify: (data.notify ?? []).map((one) => ({ format: 'json', when: 'always', ...one })),
    ...(data.accept && { accept: weaknessesAmong(data.accept) }),
  };
}

/** Converts each Prometheus query to an HTTP probe that succeeds only if the query has a result. */
function queriesOf({ prometheus }: SettingsFile, folder: string): readonly Parameters<typeof ownProbe>[0][] {
  if (!prometheus) return [];
  const { url, queries, ca, ...rest } = prometheus;
  return Object.entries(queries).map(([name, query]) => ({
    name,
    url: `${url.replace(/\/$/, '')}/api/v1/query?query=${encodeURIComponent(fromEnvironment(query))}`,
    expect: HOLDS,
    intervalMs: PROMETHEUS_INTERVAL_MS,
    ...(ca !== undefined && { ca: resolve(folder, ca) }),
    ...rest,
  }));
}

/** Expands the environment variables in all strings, except in power commands, which the shell expands when it runs them. */
function withVariables<T>(value: T): T {
  if (typeof value === 'string') return fromEnvironment(value) as T;
  if (Array.isArray(value)) return value.map(withVariables) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key, key === 'power' ? one : withVariables(one)] as const),
  ) as T;
}

/** Returns the file's content without the entry that has the problem, such as one probe or one limit. */
function withoutEntry(file: unknown, { path: [key = '', name = ''] }: Pick<Problem, 'path'>): unknown {
  if (!isMapping(file)) return {};
  const entries = file[key];
  return isMapping(entries) && name !== '' && key !== 'prometheus'
    ? { ...file, [key]: withoutKeys(entries, [String(name)]) }
    : withoutKeys(file, [String(key)]);
}

/** Returns a problem for every reference to an environment variable that is not set. */
function unset(value: unknown, path: Problem['path']): readonly Problem[] {
  if (typeof value === 'string') {
    return unsetVariables(value).map((name) => ({
      path,
      text: `the environment variable ${name} is not set`,
    }));
  }
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, one]) =>
    unset(one, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}

function isBetween(value: number | undefined, least: number, most: number): boolean {
  return value !== undefined && value >= least && value <= most;
}
