// Reads scenarios in YAML, for users who do not write TypeScript. Such a scenario is a list of faults, each of which is healed before the
// next begins. An entry can name further faults that overlap it.
import { basename, dirname, resolve } from 'node:path';
import { z } from 'zod';
import { LocatedYaml } from '../config/located-yaml.ts';
import { readUserFile } from '../config/user-file.ts';
import { isMapping } from '../config/yaml-documents.ts';
import { provisionCommandSchema } from '../domain/topology/schema.ts';
import { FAULTS, type KnownFault } from '../faults/index.ts';
import { type CheckName, CHECKS_BY_NAME } from '../judge/verdict/checks/index.ts';
import { parseLimit } from '../judge/promise/limits.ts';
import { parseDurationMs } from '../util/duration.ts';
import { formatDuration } from '../util/text.ts';
import type { DeclaredFaults } from './declared-faults.ts';
import { scenario, type ScenarioDefinition } from './definition.ts';
import { drillFieldsOf, drillProblemsOf } from './drill/from-yaml.ts';
import { faultOrderOfRound, type YamlRoundFault, runFaultOrder, type YamlRound } from './round.ts';

const RECOVERY_TIMEOUT_MS = 210_000;
const USUAL_RECOVERY_MS = 15_000;
/** The same maximum as for `holdfast inject --for`. */
const MAX_FAULT_DURATION_MS = 3_600_000;

const text = z.string({ error: 'a text' }).min(1, { error: 'a text' });
const DURATION_ERROR = 'a duration such as 15s or 1m30s, of at most 1h';
const faultDurationSchema = z
  .string(DURATION_ERROR)
  .refine((value) => (parseDurationMs(value) ?? Infinity) <= MAX_FAULT_DURATION_MS, DURATION_ERROR);
const scalarSchema = z.union([z.string(), z.number(), z.boolean()]);
const faultParameterSchema = z.union(
  [scalarSchema, z.array(scalarSchema).transform((values) => values.join())],
  'a text, a number, or a list of these',
);

const commandsSchema = z.array(provisionCommandSchema, 'a list of commands, such as [ops/recover.sh]');

const which = {
  fault: z.enum(FAULTS.map(({ name }) => name) as [KnownFault['name']], {
    error: 'a fault that holdfast list shows, such as power-off',
  }),
  target: z.union([text, z.array(text)], {
    error: 'a target that holdfast list shows, such as random-master',
  }),
  params: z.record(text, faultParameterSchema).exactOptional(),
};
const overlappingFaultSchema = z.strictObject(
  { ...which, after: faultDurationSchema.exactOptional(), for: faultDurationSchema.exactOptional() },
  { error: 'a mapping with fault and target' },
);
const faultEntrySchema = z.strictObject(
  {
    ...which,
    for: faultDurationSchema.exactOptional(),
    repair: commandsSchema.exactOptional(),
    meanwhile: z.array(overlappingFaultSchema, { error: 'a list of faults' }).exactOptional(),
  },
  { error: 'a mapping with fault, target and for' },
);

const checkNameSchema = z.enum(
  [...CHECKS_BY_NAME.keys()] as CheckName[],
  'a check that holdfast list shows, or a mapping with name and command',
);
const commandCheckSchema = z.strictObject({
  name: text,
  command: text,
  timeout: faultDurationSchema.refine((value) => parseDurationMs(value) !== 0, DURATION_ERROR).default('1m'),
});

const yamlScenarioSchema = z.strictObject(
  {
    name: text.exactOptional(),
    hypothesis: text,
    before: commandsSchema.exactOptional(),
    faults: z.array(faultEntrySchema, { error: 'a list of faults' }).default([]),
    apply: commandsSchema.min(1, 'at least one command').exactOptional(),
    after: commandsSchema.exactOptional(),
    without: z.array(text, 'a list of hosts').exactOptional(),
    limits: z
      .union(
        [z.array(text), z.record(text, scalarSchema)],
        'limits such as [api-access outage 5s] or { api-access outage: 5s }',
      )
      .exactOptional(),
    checks: z.array(z.unknown(), 'a list of checks').exactOptional(),
    losesQuorum: z.literal(true, { error: 'true' }).exactOptional(),
  },
  { error: 'a mapping with hypothesis and faults' },
);

/** @throws UsageError that lists every problem with its file, line and column */
export function readYamlScenario(path: string): ScenarioDefinition {
  const name = basename(path).replace(/\.scenario\.ya?ml$/i, '');
  const file = new LocatedYaml(readUserFile(path, 'scenario'), path, {
    what: 'scenario',
    hint: 'see docs/scenarios.md, or create an example with holdfast init',
  });
  const written = file.parse(yamlScenarioSchema);
  const { name: named, hypothesis, losesQuorum, faults, limits: given = [], checks = [] } = written;
  const folder = dirname(resolve(path));
  const limits = Object.entries(given).map(([key, value]) =>
    Array.isArray(given)
      ? { key: Number(key), limit: String(value) }
      : { key, limit: `${key} ${String(value)}` },
  );
  const rounds = faults.map(roundFromEntry);
  const problems = [
    ...drillProblemsOf(written),
    ...(faults[0]?.repair ? [] : rounds.flatMap(overlapProblemsOf)),
    ...limits
      .filter(({ limit }) => !isValidLimit(limit))
      .map(({ key, limit }) => ({
        path: ['limits', key],
        text: `found "${limit}", expected a limit such as "api-access outage 5s" or "api availability 99.5%"`,
      })),
    ...(named === undefined || named === name
      ? []
      : [
          {
            path: ['name'],
            text: `found "${named}", expected "${name}": a scenario is named after its file`,
          },
        ]),
  ];
  if (problems.length > 0) throw file.unusable(problems);
  // The targets and parameters are not validated here: the preview validates them, as for any other scenario.
  const declared = Object.fromEntries(
    rounds
      .flatMap((round) => round.faults)
      .map(({ name, path: keys, which }) => [name, { ...which, at: `${path}:${file.lineOf(keys)}` }]),
  ) as DeclaredFaults;
  const totalMs = (recoveryMs: number, durationMs?: number): number =>
    rounds.reduce((sum, { lengthMs }) => sum + (durationMs ?? lengthMs) + recoveryMs, 0);
  const order = rounds.flatMap((round) => ['steadyAgain' as const, ...faultOrderOfRound(round)]).slice(1);
  return scenario({
    hypothesis,
    ...(losesQuorum && { losesQuorum }),
    ...readChecks(file, checks, folder),
    ...(limits.length > 0 && { limits: limits.map(({ limit }) => limit) }),
    plannedMs: (durationMs) => totalMs(USUAL_RECOVERY_MS, durationMs),
    order,
    faults: declared,
    ...(rounds.length > 0 && { bodyTimeoutMs: totalMs(RECOVERY_TIMEOUT_MS) }),
    body: (stage) => runFaultOrder(order, stage, RECOVERY_TIMEOUT_MS),
    ...drillFieldsOf(written, declared, { folder, placeOf: (keys) => `${path}:${file.lineOf(keys)}` }),
  });
}

/** The entries are validated one by one, because the error of a union would not name the wrong key. */
function readChecks(
  file: LocatedYaml,
  entries: readonly unknown[],
  folder: string,
): Pick<ScenarioDefinition, 'checks' | 'commandChecks'> {
  const checks = entries.flatMap((entry, index) =>
    isMapping(entry) ? [] : file.parseAt(['checks', index], checkNameSchema, entry),
  );
  const commandChecks = entries.flatMap((entry, index) => {
    if (!isMapping(entry)) return [];
    const { name, command, timeout } = file.parseAt(['checks', index], commandCheckSchema, entry);
    if (entries.slice(0, index).some((other) => isMapping(other) && other['name'] === name))
      throw file.unusable([
        { path: ['checks', index, 'name'], text: `found "${name}" twice, expected a name of its own` },
      ]);
    return { name, command, folder, timeoutMs: parseDurationMs(timeout) ?? 0 };
  });
  return { checks, ...(commandChecks.length > 0 && { commandChecks }) };
}

function roundFromEntry(
  { for: lasts = '0s', meanwhile = [], fault, target, params }: z.infer<typeof faultEntrySchema>,
  index: number,
): YamlRound {
  const lengthMs = parseDurationMs(lasts) ?? 0;
  const [name, path] = [`fault ${index + 1}`, ['faults', index]];
  const others = meanwhile.map(({ after = '0s', for: own, ...which }, place) => {
    const fromMs = parseDurationMs(after) ?? 0;
    const toMs = own === undefined ? lengthMs : fromMs + (parseDurationMs(own) ?? 0);
    return { name: `${name}.${place + 1}`, path: [...path, 'meanwhile', place], which, fromMs, toMs };
  });
  const first = { fault, target, ...(params && { params }) };
  return { lengthMs, faults: [{ name, path, which: first, fromMs: 0, toMs: lengthMs }, ...others] };
}

function overlapProblemsOf({
  lengthMs,
  faults,
}: YamlRound): { readonly path: YamlRoundFault['path']; readonly text: string }[] {
  return faults.slice(1).flatMap(({ path, fromMs, toMs }) => {
    if (fromMs < lengthMs && toMs <= lengthMs) return [];
    const found =
      fromMs < lengthMs ? `ends after ${formatDuration(toMs)}` : `begins after ${formatDuration(fromMs)}`;
    const text = `found a fault that ${found}, expected one within the ${formatDuration(lengthMs)} of the fault that it overlaps`;
    return { path, text };
  });
}

function isValidLimit(given: string): boolean {
  try {
    return parseLimit(given).text !== '';
  } catch {
    return false;
  }
}
