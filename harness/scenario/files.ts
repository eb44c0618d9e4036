// Finds and loads scenarios: those of holdfast by name, and those of the user by the path of their file.
import { existsSync, readdirSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { SUITES } from '../../scenarios/suites.ts';
import { pasteableCommand } from '../hosts/host.ts';
import { currentName } from '../domain/former-names.ts';
import { asError, EnvironmentError, UsageError } from '../util/errors.ts';
import type { ScenarioDefinition } from './definition.ts';

const SCENARIOS = new URL('../../scenarios/', import.meta.url);
const COMPILER = new URL('../../bin/compile.mjs', import.meta.url).href;
const EXTENSION = /\.scenario\.(ts|ya?ml)$/;

/** Names of holdfast's own scenarios. A new one needs no registration. */
export function scenarioNames(): readonly string[] {
  return readdirSync(SCENARIOS)
    .filter((file) => EXTENSION.test(file))
    .map(scenarioName)
    .sort();
}

/** The scenarios of a suite, also by a name that it had in earlier versions. */
export function scenariosOf(suite: string): readonly string[] | undefined {
  return SUITES[currentName(suite)];
}

/** The absolute path, if the user named a file instead of a scenario. @throws UsageError if it cannot be one */
export function scenarioFile(given: string): string | undefined {
  if (!/\.(ts|ya?ml)$/.test(given)) return undefined;
  if (!EXTENSION.test(given)) {
    const wanted = given.replace(/\.(\w+)$/, '.scenario.$1');
    throw new UsageError(`${given}: expected a file name that ends with .scenario.ts or .scenario.yaml`, {
      hint: existsSync(wanted)
        ? `did you mean ${wanted}?`
        : `rename the file: ${pasteableCommand(['mv', given, wanted])}`,
    });
  }
  const path = resolve(given);
  if (existsSync(path)) return path;
  throw new UsageError(`no scenario file ${path}`, { hint: 'holdfast init creates an example' });
}

/** The name of a scenario, given by its name or by the path of its file. */
export function scenarioName(nameOrPath: string): string {
  return basename(nameOrPath).replace(EXTENSION, '');
}

/** @throws UsageError if the file is not a valid scenario */
export async function loadScenario(nameOrPath: string): Promise<ScenarioDefinition> {
  if (/\.ya?ml$/.test(nameOrPath)) return (await import('./yaml-scenario.ts')).readYamlScenario(nameOrPath);
  try {
    const { default: definition } = (await (EXTENSION.test(nameOrPath)
      ? importFile(nameOrPath)
      : // With the path in place, so that the compiler finds the files.
        import(`../../scenarios/${nameOrPath}.scenario.ts`))) as { readonly default?: ScenarioDefinition };
    if (definition?.body) return EXTENSION.test(nameOrPath) ? definition : withBuiltInOrder(definition);
  } catch (thrown) {
    if (thrown instanceof UsageError) throw thrown;
    const { name, message, hint } = asError(thrown) as Error & { readonly hint: string };
    // From bin/cache.mjs: this machine is at fault, not the scenario.
    if (name === 'NoCacheError') throw new EnvironmentError(message, { hint });
    throw new UsageError(`cannot load ${nameOrPath}`, { cause: asError(thrown) });
  }
  throw new UsageError(`${nameOrPath} has no scenario`, { hint: 'write: export default scenario({ … })' });
}

/** A built-in scenario with a single fault injects it once, unless it declares another order. order.test.ts checks that. */
function withBuiltInOrder(definition: ScenarioDefinition): ScenarioDefinition {
  const [inject, second] = Object.keys(definition.faults);
  return inject === undefined || second !== undefined ? definition : { order: [{ inject }], ...definition };
}

async function importFile(path: string): Promise<unknown> {
  await (await import('./typescript-scenario.ts')).checkTypeScriptScenario(path);
  const { importScenario } = (await import(COMPILER)) as {
    readonly importScenario: (path: string) => Promise<unknown>;
  };
  return importScenario(path);
}
