// Forwards a command line to holdfast in a pod, if the named cluster was attached with --from-node.
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { findSettingsFile } from '../config/project.ts';
import { type PodsRecord, readPodsRecords } from '../run/pods/records.ts';
import { referencedVariables } from '../util/environment.ts';
import { UsageError } from '../util/errors.ts';
import { runInterruptibly } from '../util/processes/interruptible.ts';
import { createNotePrinter } from './terminal/outputs.ts';

interface ForwardedCommandFlags {
  readonly cluster?: string;
  readonly settings?: string;
  readonly reports?: string;
  readonly ui?: true;
}

const FORWARDED_COMMANDS = ['run', 'inject', 'heal', 'status', 'exec', 'lint', 'predict'];
/** Without --cluster, these commands apply to all clusters. */
const ALL_CLUSTER_COMMANDS = ['heal', 'status'];

export function addPodForwardingHook(command: Command): void {
  if (!FORWARDED_COMMANDS.includes(command.name())) return;
  command.hook('preAction', () => {
    const { cluster } = command.opts<ForwardedCommandFlags>();
    if (cluster === undefined && !ALL_CLUSTER_COMMANDS.includes(command.name())) return;
    for (const record of readPodsRecords(cluster).filter(({ fromNode }) => fromNode !== undefined)) {
      if (cluster !== undefined) command.action(() => forwardCommandToPod(record, command));
      else
        process.stderr.write(
          `${record.cluster} is left out, because holdfast runs there in a pod: add --cluster ${record.cluster}\n`,
        );
    }
  });
}

async function forwardCommandToPod(record: PodsRecord, command: Command): Promise<void> {
  const { settings, reports, ui } = command.opts<ForwardedCommandFlags>();
  if (ui) throw new UsageError(`--ui is not available: holdfast runs in a pod on ${record.cluster}`);
  const { runInPod } = await import('../run/pods/command-in-pod.ts');
  const found = command.name() === 'run' && settings === undefined ? findSettingsFile() : undefined;
  const named = command.name() === 'run' ? [...command.args, settings ?? found ?? []].flat() : [];
  const paths = named.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  const files = Object.fromEntries(paths.map((path) => [resolve(path), readFileSync(path)]));
  const referenced = variablesInYamlFiles(paths);
  const isWanted = (name: string): boolean =>
    referenced.includes(name) || /^HOLDFAST_(?!STATE_DIR$)\w+$/.test(name);
  const variables = Object.entries(process.env).flatMap(([name, value = '']) =>
    isWanted(name) ? [[name, value] as const] : [],
  );
  const progress = { note: createNotePrinter(false) };
  const work = (signal: AbortSignal): Promise<number> =>
    runInPod(record, {
      words: process.argv.slice(2),
      files,
      // The pod has no repository in which it could search for the file.
      variables: {
        ...Object.fromEntries(variables),
        ...(found !== undefined && { HOLDFAST_SETTINGS: found }),
      },
      reports: reports && resolve(reports),
      signal,
      ...TERMINAL_WRITERS,
    });
  process.exitCode = await runInterruptibly(progress, work, 'telling the pod, as soon as the API answers');
}

/** Returns the names of the environment variables that the YAML files among the paths refer to. */
export function variablesInYamlFiles(paths: readonly string[]): readonly string[] {
  return paths.flatMap((path) =>
    /\.ya?ml$/i.test(path) ? referencedVariables(readFileSync(path, 'utf8')) : [],
  );
}

export const TERMINAL_WRITERS = {
  stdout: (bytes: Buffer): void => void process.stdout.write(bytes),
  stderr: (bytes: Buffer): void => void process.stderr.write(bytes),
};
