// Prints the installation plan of the v1.4.5 profile, grouped by host, for `holdfast up --dry-run`.
import { loadTopology } from '../../config/read-topology.ts';
import { shellQuote } from '../../hosts/host.ts';
import { openBundle } from '../../lab/v1.4.5/install/bundle-folder.ts';
import { planV145ForBundle } from '../../lab/v1.4.5/install/plan.ts';
import { groupPlanByHost, type DryRunAction, type DryRunPlan } from '../../lab/v1.4.5/plan/by-host.ts';
import { V145_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import type { InstallChoices } from '../../lab/v1.4.5/plan/row.ts';
import { refuseReleaseFlags } from '../../run/labs/choose-profile.ts';
import { bundleInstallChoices } from '../../run/labs/cluster-builder.ts';
import type { ProfileFlags } from '../../run/options/options.ts';
import { UsageError } from '../../util/errors.ts';
import { type OutputFormat, printResult } from '../terminal/outputs.ts';

export interface InstallPlanFlags {
  readonly topology: string;
  readonly dryRun?: true;
  readonly bundle?: string;
  readonly packages?: InstallChoices['packages'];
  readonly bindVip?: InstallChoices['vip'];
  readonly output?: OutputFormat;
}

/**
 * Prints the installation plan without changing anything.
 * @throws UsageError for any profile other than v1.4.5, because only that profile has an installation plan
 */
export async function printInstallPlan(flags: InstallPlanFlags & ProfileFlags): Promise<void> {
  if (flags.profile !== V145_PROFILE.name)
    throw new UsageError(`--dry-run requires --profile ${V145_PROFILE.name}`);
  refuseReleaseFlags(flags);
  const { topology } = loadTopology(flags.topology, 'lab');
  const bundle = flags.bundle === undefined ? undefined : await openBundle(flags.bundle);
  const plan = groupPlanByHost(
    await planV145ForBundle(topology, bundleInstallChoices(flags), bundle),
    topology,
  );
  const head = { profile: V145_PROFILE.name, topology: topology.name, bundle: bundle?.path };
  printResult(flags.output, { ...head, ...plan }, renderInstallPlan(head, plan));
}

interface InstallPlanHeader {
  readonly profile: string;
  readonly topology: string;
  readonly bundle: string | undefined;
}

function renderInstallPlan(
  { profile, topology, bundle }: InstallPlanHeader,
  { hosts, notDone, findings }: DryRunPlan,
): string {
  const from = bundle === undefined ? 'without a bundle' : `with the bundle ${bundle}`;
  return [
    `installation plan for ${profile} on ${topology}, ${from}: no changes are made
columns: chapter of the design document, name of the step, action
Each step is done on all its hosts before the next one.\n`,
    ...hosts.flatMap(({ name, address, actions, repairs }) => [
      `\n${name} (${address})\n`,
      ...actions.map(renderInstallStep),
      ...(repairs.length === 0 ? [] : ['  only if the error described in the design document occurs:\n']),
      ...repairs.map(renderInstallStep),
    ]),
    '\nnot applied\n',
    ...notDone.map(({ chapter, id, seed, note, finding }) => {
      const reason = [seed.map(abbreviateToFirstLine).join('; '), note ?? finding].filter(Boolean).join(': ');
      return `  ${chapter} ${id}: ${reason}\n`;
    }),
    '\nerrors in the design document\n',
    ...findings.map(
      ({ chapter, row, finding, note }) =>
        `  ${chapter} ${row}: ${[finding, note].filter(Boolean).join(' ')}\n`,
    ),
  ].join('');
}

function renderInstallStep(step: DryRunAction): string {
  const place = `${step.chapter} ${step.row}`;
  return describeInstallAction(step)
    .split('\n')
    .map((text, index) => `  ${index === 0 ? place.padEnd(34) : ' '.repeat(34)} ${text}\n`)
    .join('');
}

function describeInstallAction(step: DryRunAction): string {
  switch (step.kind) {
    case 'command':
      return `${step.unless === undefined ? '' : `unless ${step.unless}:\n`}${step.command}`;
    case 'write':
      return `write ${step.path}:\n${step.content.trimEnd()}`;
    case 'edit':
      return `edit ${step.path} (${step.edit})`;
    case 'bring':
      return `copy ${step.files} to ${step.to}${step.optional ? ', if present' : ''}`;
    case 'hand-over':
      return `copy ${shellQuote([step.path])} from ${step.from}`;
  }
}

function abbreviateToFirstLine(text: string): string {
  const [first = '', ...rest] = text.split('\n');
  return rest.length === 0 ? first : `${first} …`;
}
