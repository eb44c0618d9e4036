// User-defined probes, such as checkout=https://shop.example.com/health. Their secrets are never recorded: URLs keep their references to
// environment variables, and headers are left out of the record.
import { readFile } from 'node:fs/promises';
import { BYSTANDERS_LIMIT_SUBJECT } from '../../record/capabilities.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { expandEnvVariables } from '../../util/environment.ts';
import { UsageError } from '../../util/errors.ts';
import { probes } from './index.ts';

const USER_PROBE_CADENCE = { intervalMs: 500, timeoutMs: 2000 } as const;
const COMMAND_CADENCE = { intervalMs: 1000, timeoutMs: 3000 } as const;
/** A function needs neither a process nor a connection of its own, so it is called as often as the API is probed. */
const FUNCTION_CADENCE = { intervalMs: 100, timeoutMs: 2000 } as const;
const PROBE_NAME_PATTERN = /^[a-z][a-z0-9-]*$/;
const USER_PROBE_SCHEMES = ['https', 'http', 'tcp'] as const;
const PROBE_EXAMPLE_HINT = 'for example: --probe checkout=https://shop.example.com/health';

export type UserProbeSpec = Pick<ProbeDefinition, 'name' | 'url'> &
  Partial<Pick<ProbeDefinition, 'expect' | 'headers' | 'ca' | 'intervalMs' | 'timeoutMs'>>;

/** @throws UsageError for an invalid name or URL */
export function defineUserProbe({ name, url: given, ...settings }: UserProbeSpec): ProbeDefinition {
  const text = expandEnvVariables(given);
  const isCommand = /^exec:\s*\S/.test(text);
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const kind = isCommand
    ? 'exec'
    : USER_PROBE_SCHEMES.find((one) => url?.protocol === `${one}:` && (one !== 'tcp' || url.port !== ''));
  if (!PROBE_NAME_PATTERN.test(name) || !kind) {
    throw new UsageError(
      `invalid probe ${name}=${given}; expected a name and an http or https URL, tcp://<host>:<port> or exec:<command>`,
      {
        hint: PROBE_EXAMPLE_HINT,
      },
    );
  }
  requireFreeName(name, PROBE_EXAMPLE_HINT);
  if (!isCommand && (url?.username || url?.password)) {
    throw new UsageError(`invalid probe ${name}: the URL contains a password, which the report would show`);
  }
  if (!kind.startsWith('http') && (settings.expect ?? settings.headers ?? settings.ca) !== undefined)
    throw new UsageError(`invalid probe ${name}: expect, headers and ca need an http or https URL`);
  return {
    name,
    kind,
    url: given,
    connection: 'new',
    ...(isCommand ? COMMAND_CADENCE : USER_PROBE_CADENCE),
    ...settings,
    capability: 'own',
  };
}

/** @throws UsageError for an invalid name */
export function defineFunctionProbe(
  name: string,
  cadence: { readonly intervalMs?: number | undefined; readonly timeoutMs?: number | undefined },
): ProbeDefinition {
  const hint = "for example: lab.probe('orders', () => shop.placeOrder())";
  if (!PROBE_NAME_PATTERN.test(name))
    throw new UsageError(
      `invalid probe "${name}"; expected a name of lower-case letters, digits and dashes`,
      { hint },
    );
  requireFreeName(name, hint);
  const { intervalMs = FUNCTION_CADENCE.intervalMs, timeoutMs = FUNCTION_CADENCE.timeoutMs } = cadence;
  return {
    name,
    kind: 'function',
    url: `function:${name}`,
    connection: 'new',
    intervalMs,
    timeoutMs,
    capability: 'own',
  };
}

function requireFreeName(name: string, hint: string): void {
  if (name === BYSTANDERS_LIMIT_SUBJECT || probes.some((probe) => probe.name === name))
    throw new UsageError(`invalid probe ${name}: holdfast has a probe with this name`, { hint });
}

/**
 * Parses the value of --probe.
 * @throws UsageError for an invalid name or URL
 */
export function parseUserProbe(text: string): ProbeDefinition {
  const [name = '', ...url] = text.split('=');
  return defineUserProbe({ name, url: url.join('=') });
}

/** Prepares a user-defined probe for the prober: expands environment variables, and replaces the path of the CA file with its content. */
export async function resolveProbeSecrets(definition: ProbeDefinition): Promise<ProbeDefinition> {
  const { url, headers = {}, ca, capability } = definition;
  if (capability !== 'own') return definition;
  const resolved = Object.entries(headers).map(([name, value]) => [name, expandEnvVariables(value)] as const);
  return {
    ...definition,
    url: expandEnvVariables(url),
    headers: Object.fromEntries(resolved),
    ...(ca !== undefined && { ca: await readFile(ca, 'utf8') }),
  };
}

/** Removes the headers, which may contain secrets, before a definition is written to the journal. */
export function withoutSecrets(definition: ProbeDefinition): ProbeDefinition {
  return { ...definition, headers: {} };
}
