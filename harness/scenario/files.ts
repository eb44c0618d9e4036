// Finds and loads scenarios: built-in scenarios by name, and the user's scenarios by file path.
import { existsSync, readdirSync } from 'node:fs';
import { basename, extname, resolve } from 'node:path';
import { SUITES } from '../../scenarios/suites.ts';
import { pasteableCommand } from '../hosts/host.ts';
import { asError, EnvironmentError, UsageError } from '../util/errors.ts';
import type { ScenarioDefinition } from './definition.ts';

const BUILT_IN_SCENARIO_FOLDER = new URL('../../scenarios/', import.meta.url);
const SCENARIO_COMPILER_URL = new URL('../../bin/compile.mjs', import.meta.url).href;
const SCENARIO_FILE_SUFFIX = /\.scenario\.(ts|ya?ml)$/i;

/** The name of the scenario that applies a lab's `provision` to that lab. No suite has it. */
export const APPLY_COMMIT = 'apply-commit';

/** Returns the names of the built-in scenarios. They are read from the folder, so a new scenario needs no registration. */
export function builtInScenarioNames(): readonly string[] {
  return readdirSync(BUILT_IN_SCENARIO_FOLDER)
    .filter((file) => SCENARIO_FILE_SUFFIX.test(file))
    .map(scenarioName)
    .sort();
}

/** Returns the scenarios of a suite, or undefined for an unknown suite. */
export function scenariosOfSuite(suite: string): readonly string[] | undefined {
  return SUITES[suite];
}

/**
 * Returns the absolute path if the argument names a file, or undefined if it is a scenario name.
 * @throws UsageError if the file does not exist or has the wrong extension
 */
export function resolveScenarioFile(given: string): string | undefined {
  if (!/\.(ts|ya?ml)$/i.test(given)) return undefined;
  // The TypeScript tools do not recognize ".TS".
  if (!SCENARIO_FILE_SUFFIX.test(given) || /\.(TS|Ts|tS)$/.test(given)) {
    const wanted = given.replace(/(\.scenario)?\.\w+$/i, `.scenario${extname(given).toLowerCase()}`);
    throw new UsageError(`${given}: expected a file name that ends with .scenario.ts or .scenario.yaml`, {
      unknownName: given,
      hint: existsSync(wanted)
        ? `did you mean ${wanted}?`
        : `rename the file: ${pasteableCommand(['mv', given, wanted])}`,
    });
  }
  const path = resolve(given);
  if (existsSync(path)) return path;
  throw new UsageError(`no scenario file ${path}`, { hint: 'holdfast init creates an example' });
}

/** Returns the name of a scenario, given either that name or the path of its file. */
export function scenarioName(nameOrPath: string): string {
  return basename(nameOrPath).replace(SCENARIO_FILE_SUFFIX, '');
}

/** @throws UsageError if the file is not a valid scenario */
export async function loadScenario(nameOrPath: string): Promise<ScenarioDefinition> {
  if (nameOrPath === APPLY_COMMIT) return (await import('./drill/commit.ts')).commitScenario;
  if (/\.ya?ml$/i.test(nameOrPath)) return (await import('./yaml-scenario.ts')).readYamlScenario(nameOrPath);
  try {
    const { default: definition } = (await (SCENARIO_FILE_SUFFIX.test(nameOrPath)
      ? importUserScenario(nameOrPath)
      : // The path is written out here, so that the bundler can find the built-in scenarios.
        import(`../../scenarios/${nameOrPath}.scenario.ts`))) as { readonly default?: ScenarioDefinition };
    if (definition?.body)
      return SCENARIO_FILE_SUFFIX.test(nameOrPath) ? definition : withBuiltInOrder(definition);
  } catch (thrown) {
    if (thrown instanceof UsageError) throw thrown;
    const { name, message, hint } = asError(thrown) as Error & { readonly hint: string };
    // bin/cache.mjs throws this error if it has no usable cache folder, which is a problem of this machine and not of the scenario.
    if (name === 'NoCacheError') throw new EnvironmentError(message, { hint });
    throw new UsageError(`cannot load ${nameOrPath}`, { cause: asError(thrown) });
  }
  throw new UsageError(`${nameOrPath} has no scenario`, { hint: 'write: export default scenario({ … })' });
}

/**
 * Adds the default order to a built-in scenario with a single fault: the fault is injected once. order.test.ts checks that the bodies do
 * so.
 */
function withBuiltInOrder(definition: ScenarioDefinition): ScenarioDefinition {
  const [inject, second] = Object.keys(definition.faults);
  return inject === undefined || second !== undefined ? definition : { order: [{ inject }], ...definition };
}

async function importUserScenario(path: string): Promise<unknown> {
  await (await import('./typescript-scenario.ts')).checkTypeScriptScenario(path);
  const { importScenario } = (await import(SCENARIO_COMPILER_URL)) as {
    readonly importScenario: (path: string) => Promise<unknown>;
  };
  return importScenario(path);
}
