// Scenarios in YAML, for users who do not write TypeScript: a list of faults, each healed before the next one.
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { FAULTS, type KnownFault } from '../faults/index.ts';
import { parseLimit } from '../judge/limits.ts';
import { LocatedYaml } from '../model/located-yaml.ts';
import { durationOf } from '../util/duration.ts';
import type { DeclaredFault } from './declared-faults.ts';
import { scenario, type ScenarioDefinition } from './definition.ts';

const RECOVERY_TIMEOUT_MS = 210_000;

const text = z.string({ error: 'a text' }).min(1, { error: 'a text' });
const duration = text.refine((value) => durationOf(value) !== undefined, { error: 'a duration such as 15s' });
const limit = text.refine(isLimit, { error: 'a limit such as "api outage 5s" or "api availability 99.5%"' });

const schema = z.strictObject(
  {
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
            params: z.record(text, z.union([z.string(), z.number(), z.boolean()])).exactOptional(),
            for: duration,
          },
          { error: 'a mapping with fault, target and for' },
        ),
        { error: 'a list of faults' },
      )
      .min(1, { error: 'at least one fault' }),
    limits: z.array(limit, { error: 'a list of limits, such as [api outage 5s]' }).exactOptional(),
    losesQuorum: z.literal(true, { error: 'true' }).exactOptional(),
  },
  { error: 'a mapping with hypothesis and faults' },
);

/** @throws UsageError with every problem at its file:line:column */
export function readYamlScenario(path: string): ScenarioDefinition {
  const file = new LocatedYaml(readFileSync(path, 'utf8'), path, {
    what: 'scenario',
    hint: 'see docs/scenarios.md, or create an example with holdfast init',
  });
  const { faults, ...rest } = file.parse(schema);
  const steps = faults.map(({ for: lasts, ...declared }, index) => ({
    name: `fault ${index + 1}`,
    // Names of targets and parameters are checked like those of any scenario.
    declared: declared as DeclaredFault,
    durationMs: durationOf(lasts) ?? 0,
  }));
  return scenario({
    ...rest,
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
