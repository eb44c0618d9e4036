// Upgrades a stored result.json of an earlier version.
import { z } from 'zod';

/** The capabilities of the probes that trends compare, by probe name. Old results have only the names. */
const LEGACY_PROBE_CAPABILITIES = [
  [/^api-vip-new$/, { capability: 'api', connection: 'new' }],
  [/^api-write$/, { capability: 'api-write' }],
  [/^(logapi|service-from)-/, { capability: 'service' }],
] as const;

/** What the upgrade reads of a result of version 1. The schema of today checks the rest, and drops the keys that it no longer has. */
const resultVersion1Schema = z.looseObject({
  schemaVersion: z.literal(1),
  scenarios: z.array(
    z.looseObject({
      probes: z.array(z.looseObject({ name: z.string(), capability: z.string().optional() })),
      outages: z.array(z.looseObject({ failures: z.number() })),
      disruptions: z.array(z.unknown()).optional(),
    }),
  ),
});

/** Returns anything other than a result of version 1 as it is. */
export function upgradeStoredResult(stored: unknown): unknown {
  const { data: result } = resultVersion1Schema.safeParse(stored);
  if (!result) return stored;
  const scenarios = result.scenarios.map((one) => ({
    ...one,
    probes: one.probes.map((probe) =>
      probe.capability
        ? probe
        : { ...probe, ...LEGACY_PROBE_CAPABILITIES.find(([name]) => name.test(probe.name))?.[1] },
    ),
    // The oldest results list only the times in which every request failed.
    outages: one.disruptions ?? one.outages.map((outage) => ({ ...outage, samples: outage.failures })),
  }));
  return { ...result, schemaVersion: 2, scenarios };
}
