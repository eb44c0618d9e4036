// Scenarios in YAML, for users who do not write TypeScript: a list of faults, each healed before the next one.
import { basename } from 'node:path';
import { z } from 'zod';
import { LocatedYaml } from '../config/located-yaml.ts';
import { readUserFile } from '../config/user-file.ts';
import { FAULTS, type KnownFault } from '../faults/index.ts';
import { type CheckName, CHECKS } from '../judge/checks/index.ts';
import { parseLimit } from '../judge/limits.ts';
import { durationOf } from '../util/duration.ts';
import type { DeclaredFault } from './declared-faults.ts';
import { scenario, type ScenarioDefinition } from './definition.ts';

const RECOVERY_TIMEOUT_MS = 210_000;
const USUAL_RECOVERY_MS = 15_000;
/** As for `holdfast inject`. */
const LONGEST_MS = 3_600_000;

const text = z.string({ error: 'a text' }).min(1, { error: 'a text' });
const A_DURATION = 'a duration such as 15s or 1m30s, of at most 1h';
const duration = z
  .string(A_DURATION)
  .refine((value) => (durationOf(value) ?? Infinity) <= LONGEST_MS, A_DURATION);
const scalar = z.union([z.string(), z.number(), z.boolean()]);
const parameter = z.union(
  [scalar, z.array(scalar).transform((values) => values.join())],
  'a text, a number, or a list of these',
);

const schema = z.strictObject(
  {
    name: text.exactOptional(),
    hypothesis: text,
    faults: z
      .array(
        z.strictObject(
          {
            fault: z.enum(FAULTS.map(({ name }) => name) as [KnownFault['name']], {
              error: 'a fault that holdfast list shows, such as power-off',
            }),
            target: z.union([text, z.array(text)], {
              error: 'a target that holdfast list shows, such as random-master',
            }),
            params: z.record(text, parameter).exactOptional(),
            for: duration,
          },
          { error: 'a mapping with fault, target and for' },
        ),
        { error: 'a list of faults' },
      )
      .min(1, { error: 'at least one fault' }),
    limits: z
      .union([z.array(text), z.record(text, scalar)], 'limits such as [api outage 5s] or { api outage: 5s }')
      .exactOptional(),
    checks: z
      .array(z.enum([...CHECKS.keys()] as CheckName[], 'a check that holdfast list shows'))
      .exactOptional(),
    losesQuorum: z.literal(true, { error: 'true' }).exactOptional(),
  },
  { error: 'a mapping with hypothesis and faults' },
);

/** @throws UsageError with every problem at its file:line:column */
export function readYamlScenario(path: string): ScenarioDefinition {
  const name = basename(path).replace(/\.scenario\.ya?ml$/, '');
  const file = new LocatedYaml(readUserFile(path, 'scenario'), path, {
    what: 'scenario',
    hint: 'see docs/scenarios.md, or create an example with holdfast init',
  });
  const { name: named, faults, limits: given = [], ...rest } = file.parse(schema);
  const limits = Object.entries(given).map(([key, value]) =>
    Array.isArray(given)
      ? { key: Number(key), limit: String(value) }
      : { key, limit: `${key} ${String(value)}` },
  );
  const problems = [
    ...limits
      .filter(({ limit }) => !isLimit(limit))
      .map(({ key, limit }) => ({
        path: ['limits', key],
        text: `found "${limit}", expected a limit such as "api outage 5s" or "api availability 99.5%"`,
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
  const steps = faults.map(({ for: lasts, ...declared }, index) => ({
    name: `fault ${index + 1}`,
    // Names of targets and parameters are checked like those of any scenario.
    declared: { ...declared, at: `${path}:${file.lineOf(['faults', index])}` } as DeclaredFault,
    durationMs: durationOf(lasts) ?? 0,
  }));
  return scenario({
    ...rest,
    ...(limits.length > 0 && { limits: limits.map(({ limit }) => limit) }),
    plannedMs: () => steps.reduce((sum, { durationMs }) => sum + durationMs + USUAL_RECOVERY_MS, 0),
    // No two faults are in force at the same time.
    sameHost: true,
    faults: Object.fromEntries(steps.map(({ name, declared }) => [name, declared])),
    bodyTimeoutMs: steps.reduce((sum, { durationMs }) => sum + durationMs + RECOVERY_TIMEOUT_MS, 0),
    async body({ inject, observe, steadyAgain }) {
      for (const [index, { name, durationMs }] of steps.entries()) {
        const fault = await inject(name);
        await observe(durationMs);
        await fault.heal();
        if (index < steps.length - 1) await steadyAgain(RECOVERY_TIMEOUT_MS);
      }
    },
  });
}

function isLimit(given: string): boolean {
  try {
    return parseLimit(given).text !== '';
  } catch {
    return false;
  }
}
