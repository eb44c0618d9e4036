// Finds out what a name stands for, after a command has looked for it in the wrong place. It only reads local files, and lists labs.
import { existsSync } from 'node:fs';
import { isTopologyPath, listTopologies } from '../../config/read-topology.ts';
import { readUserFile } from '../../config/user-file.ts';
import { FAULTS } from '../../faults/index.ts';
import { readKubeconfig } from '../../kube/login/kubeconfig.ts';
import { isTopologyOrInventory, loadSettings } from '../../run/options/settings-file.ts';
import { filterClustersByName, findTestbeds } from '../../run/testbeds/find.ts';
import { builtInScenarioNames, loadScenario, scenariosOfSuite } from '../../scenario/files.ts';
import { HoldfastError } from '../../util/errors.ts';

const TESTS = {
  scenario: (name) => builtInScenarioNames().includes(name) || scenariosOfSuite(name) !== undefined,
  fault: (name) => FAULTS.some((fault) => fault.name === name),
  topology: (name) =>
    isTopologyPath(name)
      ? existsSync(name) && isTopologyOrInventory(readUserFile(name))
      : listTopologies().includes(name),
  cluster: async (name) =>
    filterClustersByName(await findTestbeds(() => undefined), name).length > 0 ||
    Object.hasOwn(loadSettings().clusters, name),
  context: (name) => readKubeconfig({ context: name }).currentContext === name,
} satisfies Record<string, (name: string) => boolean | Promise<boolean>>;

export type NameKind = keyof typeof TESTS;

/** Returns the first of these kinds that has the name. */
export async function kindOfName<Kind extends NameKind>(
  name: string,
  kinds: readonly Kind[],
): Promise<Kind | undefined> {
  for (const kind of kinds) {
    try {
      if (await TESTS[kind](name)) return kind;
    } catch (thrown) {
      if (!(thrown instanceof HoldfastError)) throw thrown;
    }
  }
  return undefined;
}

/** Returns a built-in scenario that injects only this fault, if possible on the VIP holder. */
export async function scenarioWithFault(fault: string): Promise<string | undefined> {
  const found: string[] = [];
  for (const name of builtInScenarioNames()) {
    const faults = Object.values((await loadScenario(name)).faults);
    if (faults.length > 0 && faults.every((one) => one.fault === fault)) found.push(name);
  }
  const preferred = [
    (name: string) => name === `${fault}-vip-holder`,
    (name: string) => name.endsWith('-vip-holder'),
  ];
  return preferred.flatMap((isPreferred) => found.filter(isPreferred))[0] ?? found[0];
}
