// holdfast.yaml: what a project measures and allows, for everybody who runs holdfast there.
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
  /** By name. */
  readonly clusters: Readonly<Record<string, Inventory>>;
  readonly probes: readonly ProbeDefinition[];
  readonly limits: readonly string[];
  readonly notify: readonly Notification[];
  /** Known weaknesses; absent without any. */
  readonly accept?: readonly AcceptedWeakness[];
  /** Where they come from; absent if there is no file. */
  readonly file?: string;
}

/** Where the summary of a run is sent. */
export interface Notification {
  /** May refer to environment variables. */
  readonly url: string;
  readonly format: 'json' | 'slack';
  readonly when: 'always' | 'problem';
}

const SHORTEST_MS = 100;
const LONGEST_MS = 60_000;
/** A Prometheus server answers a query with an empty result when its condition does not hold. */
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

/** For editors: docs/settings.schema.json. */
export function settingsJsonSchema(): z.core.JSONSchema.JSONSchema {
  return z.toJSONSchema(schema, { unrepresentable: 'any' });
}

const NO_SETTINGS: Settings = { clusters: {}, probes: [], limits: [], notify: [] };

/** The one that the current folder has. */
export function settingsFile(): string | undefined {
  return SETTINGS_FILES.find((name) => existsSync(name));
}

/**
 * @param path default: that of the current folder, if there is one and it is no topology or inventory
 * @throws UsageError with every problem at its file:line:column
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

/** Topologies and inventories may be called holdfast.yaml too. */
function describesHosts(yaml: string): boolean {
  const keys = Object.keys(parseYaml(yaml).documents[0]?.value ?? {});
  if (keys.length === 0 || keys.some((key) => key in schema.shape)) return false;
  // One key that they know is not enough: the others may be misspelt settings.
  return keys.includes('hosts') || keys.every((key) => key in topologySchema.shape);
}

export function parseSettings(yaml: string, fileName: string): Settings {
  const file = new LocatedYaml(yaml, fileName, {
    what: 'settings file',
    hint: 'see docs/settings.md for an example',
  });
  const problems = [...unset(file.value, []), ...file.problems(schema)];
  // What these say nothing about is checked too, so that one error lists every mistake.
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

/** A query is a probe whose answer must contain a result. */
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

/** Power commands are left as they are, because a shell runs them. */
function withVariables<T>(value: T): T {
  if (typeof value === 'string') return fromEnvironment(value) as T;
  if (Array.isArray(value)) return value.map(withVariables) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key, key === 'power' ? one : withVariables(one)] as const),
  ) as T;
}

/** The file without the entry that has the problem, such as one probe or one limit. */
function withoutEntry(file: unknown, { path: [key = '', name = ''] }: Pick<Problem, 'path'>): unknown {
  if (!isMapping(file)) return {};
  const entries = file[key];
  return isMapping(entries) && name !== '' && key !== 'prometheus'
    ? { ...file, [key]: withoutKeys(entries, [String(name)]) }
    : withoutKeys(file, [String(key)]);
}

/** Every reference to an environment variable that is not set. */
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
