// Lets the library take the keys of holdfast.yaml and of scenario files, so that a setting can move between them unchanged.
import { inspect } from 'node:util';
import { isMapping } from '../../config/yaml-documents.ts';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import type { UserProbeSpec } from '../../measure/probes/user-probes.ts';
import { UsageError } from '../../util/errors.ts';
import { unknownNameError } from '../../util/suggest.ts';
import { type AcceptEntries, acceptedFindingsIn, acceptedWeaknessesIn, acceptSchema } from './accept.ts';
import { PROBE_DURATION_KEYS, withDurationsInMs } from './durations.ts';

export interface ProbeCadenceKeys {
  /** The time between two samples, such as '500ms'. */
  readonly every?: string | undefined;
  /** The time after which a sample has failed, such as '2s'. */
  readonly timeout?: string | undefined;
}

type ProbeSettings = UserProbeSpec & ProbeCadenceKeys;

interface YamlKeys {
  /** A list such as ['api-access outage 5s'], or a mapping such as { 'api-access outage': '5s' }. */
  readonly limits?: readonly string[] | Readonly<Record<string, string>> | undefined;
  readonly probes?:
    readonly ProbeSettings[] | Readonly<Record<string, Omit<ProbeSettings, 'name'>>> | undefined;
  readonly accept?: readonly (AcceptedWeakness | AcceptEntries[number])[] | undefined;
}

interface DurationKeys {
  /** A duration such as '30s'. */
  readonly for?: string | undefined;
  /** The same as `for`, in milliseconds. */
  readonly durationMs?: number | undefined;
}

/** A request that also takes the spellings of YAML files. */
export type WithYamlKeys<Request> = Omit<Request, keyof YamlKeys | 'durationMs'> &
  Pick<YamlKeys, keyof YamlKeys & keyof Request> &
  ('durationMs' extends keyof Request ? DurationKeys : unknown);

const PROBE_KEYS = ['name', 'url', 'expect', 'headers', 'ca', ...Object.entries(PROBE_DURATION_KEYS).flat()];
/** The command line passes probes that are defined already. */
const DEFINED_PROBE_KEYS = ['kind', 'connection', 'capability'];

/**
 * Converts the spellings of YAML files. Whatever has another form stays as it is, for the validation of the request.
 * @param name the function that has been called
 * @throws UsageError for an invalid value of such a key
 */
export function fromYamlKeys<Request>(name: string, given: WithYamlKeys<Request>): Request {
  if (!isMapping(given)) return given;
  const where = `${name}()`;
  const request = withDurationsInMs(where, given, { for: 'durationMs' });
  const { limits, probes, accept, acceptFindings } = request;
  const listed = isMapping(probes) ? Object.entries(probes).map(namedProbe) : probes;
  return {
    ...request,
    ...(isMapping(limits) && { limits: Object.entries(limits).map(limitOfEntry) }),
    ...(Array.isArray(listed) && { probes: listed.map((probe) => probeInMs(where, probe)) }),
    ...(Array.isArray(accept) && splitAcceptances(where, accept, acceptFindings)),
  } as Request;
}

/** Turns ['dns outage in power-off-*', '60s'] into 'dns outage 60s in power-off-*'. */
export function limitOfEntry([what, value]: readonly [string, unknown]): string {
  return what.replace(/(?= in )|$/, () => ` ${String(value)}`);
}

function namedProbe([name, settings]: readonly [string, unknown]): unknown {
  return isMapping(settings) ? { name, ...settings } : settings;
}

function probeInMs(where: string, probe: unknown): unknown {
  if (!isMapping(probe) || typeof probe['name'] !== 'string' || typeof probe['url'] !== 'string')
    throw new UsageError(
      `${where}: each probe needs a name and a url, but one is ${inspect(probe, { depth: 0 })}`,
      {
        hint: "for example: probes: { checkout: { url: 'https://shop.example.com/health' } }; for a function, use lab.probe()",
      },
    );
  const unknown = Object.keys(probe).find((key) => ![...PROBE_KEYS, ...DEFINED_PROBE_KEYS].includes(key));
  if (unknown !== undefined)
    throw unknownNameError(`key of the probe ${probe['name']}:`, unknown, PROBE_KEYS);
  return withDurationsInMs(`${where}, probe ${probe['name']}`, probe, PROBE_DURATION_KEYS);
}

/** In holdfast.yaml, one list has both violations and findings. */
function splitAcceptances(where: string, accept: readonly unknown[], acceptFindings: unknown): object {
  const isYaml = (entry: unknown): boolean => isMapping(entry) && ('upTo' in entry || 'id' in entry);
  const entries = accept.filter(isYaml).flatMap((entry) => {
    const { data, error } = acceptSchema.safeParse([entry]);
    if (data) return data;
    throw new UsageError(
      `${where}: found ${inspect(entry)} in accept, expected ${error.issues[0]?.message ?? ''}`,
    );
  });
  const findings = acceptedFindingsIn(entries);
  return {
    accept: [...accept.filter((entry) => !isYaml(entry)), ...acceptedWeaknessesIn(entries)],
    ...(findings.length > 0 && { acceptFindings: [acceptFindings ?? [], findings].flat() }),
  };
}
