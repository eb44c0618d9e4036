// holdfast list: lists all names that can be used on the command line or in a scenario.
import type { Command } from 'commander';
import { DEFAULT_SUITE, SUITES } from '../../../scenarios/suites.ts';
import { listTopologies, loadTopology } from '../../config/read-topology.ts';
import type { Fault } from '../../faults/fault.ts';
import { FAULTS } from '../../faults/index.ts';
import { busyMachine } from '../../judge/verdict/causes/busy-machine.ts';
import { CAUSES } from '../../judge/verdict/causes/index.ts';
import { CHECKS_BY_NAME } from '../../judge/verdict/checks/index.ts';
import { type Mistake, MISTAKES } from '../../judge/verdict/drill/mistakes.ts';
import { ROLLOUT_MISTAKES } from '../../judge/verdict/drill/rollout-mistakes.ts';
import { type LintRule, LINT_RULES } from '../../lint/index.ts';
import { PROFILES, RELEASE_PROFILE_NAME } from '../../lab/images/profiles/index.ts';
import { PROVIDERS } from '../../lab/providers/providers.ts';
import { V145_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import { probes } from '../../measure/probes/index.ts';
import { REPORTERS } from '../../report/reporters/index.ts';
import { describeFault } from '../../scenario/declared-faults.ts';
import { loadScenario, builtInScenarioNames } from '../../scenario/files.ts';
import { TARGET_SUMMARIES } from '../../scenario/targets.ts';
import { requireKnownName } from '../../util/suggest.ts';
import { jsonFlag } from '../flags/options.ts';
import { type OutputFormat, alignColumns, printResult } from '../terminal/outputs.ts';

interface CatalogueEntry extends Partial<Pick<LintRule, 'severity' | 'remedy' | 'needs'>> {
  readonly name: string;
  readonly summary: string;
  /** The parameters of a fault. Only faults have this field. */
  readonly parameters?: Fault['parameters'];
  /** The faults of a scenario, such as "power-off on vip-holder". Only scenarios have this field. */
  readonly faults?: readonly string[];
}

const DEFAULT_TERMINAL_COLUMNS = 80;

const LIST_HELP = `
Examples:
  holdfast list
  holdfast list faults
  holdfast list rules
  holdfast list scenarios suites
  holdfast list --json | jq -r ".scenarios[].name"`;

export function defineCommand(command: Command): void {
  command
    .argument('[kind...]', 'scenarios, suites, faults, targets, rules, causes, … (default: an overview)')
    .addOption(jsonFlag('print JSON: one list of {name, summary} for each kind'))
    .addHelpText('after', LIST_HELP)
    .action(async (kinds: readonly string[], { output }: { output?: OutputFormat }) => {
      const columns = process.stdout.columns || DEFAULT_TERMINAL_COLUMNS;
      const render = kinds.length > 0 ? renderCatalogue : renderCatalogueOverview;
      const isOverview = kinds.length === 0 && output === undefined;
      const catalogue = await readCatalogue(kinds, isOverview ? OVERVIEW_READERS : CATALOGUE_READERS);
      printResult(output, catalogue, render(catalogue, columns));
    });
}

/**
 * Returns the requested kinds of the catalogue, or all kinds if none is requested.
 * @throws UsageError for an unknown kind
 */
export function filterCatalogueByKinds<T>(
  catalogue: Readonly<Record<string, T>>,
  kinds: readonly string[],
): Readonly<Record<string, T>> {
  const known = Object.keys(catalogue);
  const chosen = kinds.map((kind) => requireKnownName(known, 'kind', kind));
  return Object.fromEntries(
    Object.entries(catalogue).filter(([kind]) => chosen.length === 0 || chosen.includes(kind)),
  );
}

type CatalogueReaders = Readonly<
  Record<string, () => readonly CatalogueEntry[] | Promise<readonly CatalogueEntry[]>>
>;

const CATALOGUE_READERS: CatalogueReaders = {
  scenarios: scenarioEntries,
  suites: () =>
    Object.entries(SUITES).map(([name, scenarios]) => ({
      name,
      summary: `${scenarios.join(', ')}${name === DEFAULT_SUITE ? ' (the default)' : ''}`,
    })),
  faults: () => FAULTS.map(faultEntry),
  targets: () => TARGET_SUMMARIES,
  probes: () => probes.map(({ name, summary }) => ({ name, summary })),
  checks: () =>
    [...new Set(CHECKS_BY_NAME.values())].map(({ name, question }) => ({ name, summary: question })),
  rules: () =>
    [...LINT_RULES.values()].map(({ id, severity, summary, remedy, needs }) => ({
      name: id,
      summary,
      severity,
      remedy,
      needs,
    })),
  causes: () => [
    ...[...CAUSES, busyMachine].map(({ name, title, explanation }) => ({
      name,
      summary: `${title}. ${explanation}`,
    })),
    ...listMistakes('drill', MISTAKES),
    ...listMistakes('rollout', ROLLOUT_MISTAKES),
  ],
  reporters: () => REPORTERS.map(({ name, summary }) => ({ name, summary })),
  topologies: () => listTopologies().map((name) => ({ name, summary: topologySummary(name) })),
  profiles: () => [
    ...PROFILES.map(({ name, summary, kubernetesVersion }) => ({
      name,
      summary: `Kubernetes ${kubernetesVersion}, ${summary}`,
    })),
    {
      name: RELEASE_PROFILE_NAME,
      summary: 'the official release that --kubernetes selects',
    },
    { name: V145_PROFILE.name, summary: V145_PROFILE.summary },
  ],
  providers: () => PROVIDERS.map(({ name, summary }) => ({ name, summary })),
};

/** The overview shows only names, so it skips loading the scenarios and topologies, which would take most of the command's time. */
const OVERVIEW_READERS: CatalogueReaders = {
  ...CATALOGUE_READERS,
  scenarios: () => builtInScenarioNames().map((name) => ({ name, summary: '' })),
  topologies: () => listTopologies().map((name) => ({ name, summary: '' })),
};

export async function readCatalogue(
  kinds: readonly string[] = [],
  readers = CATALOGUE_READERS,
): Promise<Catalogue> {
  const reading = Object.entries(filterCatalogueByKinds(readers, kinds)).map(
    async ([kind, read]) => [kind, await read()] as const,
  );
  return Object.fromEntries(await Promise.all(reading));
}

function faultEntry({ name, summary, parameters }: Fault): CatalogueEntry {
  return parameters ? { name, summary, parameters } : { name, summary };
}

async function scenarioEntries(): Promise<CatalogueEntry[]> {
  return Promise.all(
    builtInScenarioNames().map(async (name) => {
      const { hypothesis, faults } = await loadScenario(name);
      return { name, summary: hypothesis, faults: Object.values(faults).map(describeFault) };
    }),
  );
}

function topologySummary(name: string): string {
  const { topology, warnings } = loadTopology(name);
  const hosts = topology.hosts.map((host) => `${host.name} (${host.roles.join(', ')})`).join(', ');
  return [`VIP ${topology.vip.address}; ${hosts}`, ...warnings].join('; ');
}

type Catalogue = Readonly<Record<string, readonly CatalogueEntry[]>>;

/** Renders one line for each kind (scenarios, faults and so on), cut to the width of the terminal. */
export function renderCatalogueOverview(catalogue: Catalogue, columns: number): string {
  const rows = Object.entries(catalogue).map(([kind, entries]) => [
    `${kind} (${entries.length})`,
    entries.map(({ name }) => name).join(', '),
  ]);
  const lines = alignColumns(rows).map((line) =>
    line.length <= columns ? line : `${wrapText(line, columns - 2)[0] ?? ''} …`,
  );
  return `${lines.join('\n')}\n\n→ all of one kind, explained: holdfast list scenarios\n`;
}

export function renderCatalogue(catalogue: Catalogue, columns: number): string {
  const indent = '      ';
  return Object.entries(catalogue)
    .map(([kind, entries]) => {
      const lines = entries.flatMap(
        ({ name, summary, parameters = {}, faults = [], severity, remedy, needs = [] }) => {
          const ofRule = severity
            ? [`Remedy: ${remedy ?? ''}`, `[${severity}; needs ${needs.join(' or ')}]`]
            : [];
          const text =
            [summary, ...ofRule, ...faults.map((fault) => `[${fault}]`)].join(' ') +
            describeParameters(parameters);
          return [`  ${name}`, ...wrapText(text, columns - indent.length).map((line) => indent + line)];
        },
      );
      return `${kind}\n${lines.join('\n')}\n`;
    })
    .join('\n');
}

/** Wraps a text at spaces, and at the "|" between the values of a parameter. */
function wrapText(text: string, columns: number): readonly string[] {
  return text.match(new RegExp(`\\S.{0,${Math.max(20, columns) - 1}}(?=\\s|$|(?<=\\|))|\\S+`, 'g')) ?? [];
}

/** Returns a text such as " (percent=20, direction=both|out|in)". The default value of each parameter comes first. */
function describeParameters(parameters: NonNullable<Fault['parameters']>): string {
  const described = Object.entries(parameters).map(([name, { default: value, values = [] }]) => {
    const others = values.filter((one) => one !== value);
    return `${name}=${[...(value === undefined ? [] : [String(value)]), ...others].join('|')}`;
  });
  return described.length === 0 ? '' : ` (${described.join(', ')})`;
}

function listMistakes(kind: string, mistakes: readonly Mistake[]): { name: string; summary: string }[] {
  return mistakes.map(({ name, title, explanation, remedy }) => ({
    name,
    summary: `In a ${kind}: ${title}. ${explanation} Remedy: ${remedy}`,
  }));
}
