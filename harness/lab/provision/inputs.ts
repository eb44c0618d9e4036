// Tells whether two labs got the same through `with`. A digest would let others guess a password, so it is never shown or recorded in a run.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { digestOfFiles } from '../../config/lab-files/commands.ts';
import { listNamedPaths } from '../../config/lab-files/repository.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import { labFolder, makeLabFolder } from '../providers/lab-folder.ts';

const PASSED_FILE = 'passed.json';

export interface PassedDigests {
  readonly files: string;
  /** Undefined if a variable is not set. */
  readonly variables: string | undefined;
}

export function passesAnything({ commands }: ProvisionPlan): boolean {
  return commands.some(({ variables, paths }) => variables.length + paths.length > 0);
}

export function digestsOfPassed(plan: ProvisionPlan): PassedDigests {
  const values = plan.commands.flatMap(({ variables }) => variables.map((name) => process.env[name]));
  return {
    files: digestOfFiles(listNamedPaths(plan)),
    variables: values.includes(undefined)
      ? undefined
      : createHash('sha256').update(JSON.stringify(values)).digest('hex'),
  };
}

export async function recordPassed(runId: string, passed: PassedDigests): Promise<void> {
  await writeFile(join(await makeLabFolder(runId), PASSED_FILE), JSON.stringify(passed), { mode: 0o600 });
}

/** Variables count only if they are set, because lint asks a lab without running the commands. */
export function isBuiltFrom(
  { runId, topology }: Pick<TestbedDescriptor, 'runId' | 'topology'>,
  plan: ProvisionPlan | undefined,
): boolean {
  if (!plan || topology.provision?.digest !== plan.digest) return false;
  if (!passesAnything(plan)) return true;
  const path = join(labFolder(runId), PASSED_FILE);
  if (!existsSync(path)) return false;
  const built = JSON.parse(readFileSync(path, 'utf8')) as PassedDigests;
  const { files, variables = built.variables } = digestsOfPassed(plan);
  return files === built.files && variables === built.variables;
}
