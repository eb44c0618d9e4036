// holdfast predict: shows the longest outages that the design of a cluster allows, without breaking anything.
import type { Command } from 'commander';
import { type ClusterPrediction, readClusterDesign, predict, predictChanges } from '../../advise/predict.ts';
import { OPEN_CONNECTIONS_CAPABILITY } from '../../model/silence.ts';
import { UsageError } from '../../util/errors.ts';
import { CLUSTER_FLAG, jsonFlag, topologiesFlag } from '../flags/options.ts';
import { alignColumns, createNotePrinter, printResult, type ProgressFlags } from '../terminal/outputs.ts';
import { findBuiltLab } from '../../advise/built-lab.ts';
import { defaultTopology } from '../../config/project.ts';
import { loadDesigns } from '../../advise/designs.ts';

const PREDICT_HELP = `
Each value is the longest outage that the design allows when a scenario injects its faults. "may fail" means that the design makes no
promise, and "until healed" that it does not recover by itself. The values follow from the topology and the configuration of
keepalived, HAProxy, kube-vip or k0s (see docs/measuring.md). Pass these files to use them instead of the topology's
settings. A run shows its measurements next to them, in tolerance.md. "open connections" is the wait of clients that keep one
connection, such as kubelet and controllers.

With several topologies, or with --changes, only the outage of the API is shown, to compare them. holdfast run --change tries a change
on a lab.

Examples:
  holdfast predict                          predict for the project's lab.yaml, or else for reference
  holdfast predict --topology reference --topology three-etcd
  holdfast predict --topology prod.yaml cp-*/keepalived.conf haproxy.cfg
  holdfast predict --cluster prod           predict for an attached cluster, as it is now
  holdfast predict --cluster prod --changes see what one change of its configuration would improve`;

/** The column heading of each capability that `holdfast predict` shows. */
const CAPABILITY_HEADINGS = {
  api: 'API',
  vip: 'VIP',
  scheduling: 'scheduling',
  service: 'service',
  [OPEN_CONNECTIONS_CAPABILITY]: 'open connections',
} as const;

interface PredictFlags extends ProgressFlags {
  readonly topology?: readonly string[];
  readonly cluster?: string;
  readonly changes?: true;
}

export function defineCommand(command: Command): void {
  command
    .argument('[file...]', 'files of keepalived, HAProxy or kube-vip for one topology, or a k0sctl.yaml')
    .addOption(topologiesFlag('predict for'))
    .option(CLUSTER_FLAG, 'predict for the lab or the attached cluster with this name or run ID')
    .option('--changes', 'also show which single design changes would shorten the outages')
    .addOption(jsonFlag('print JSON: the outages by cluster, scenario and capability'))
    .addHelpText('after', PREDICT_HELP)
    .action(
      async (files: readonly string[], { topology = [], cluster, changes, output, quiet }: PredictFlags) => {
        const names = [...topology, ...files];
        if (cluster !== undefined && names.length > 0) {
          throw new UsageError('--cluster cannot be combined with topologies');
        }
        const [note, subjects] = [createNotePrinter(quiet), names.length > 0 ? names : [defaultTopology()]];
        const running = cluster ?? (await findBuiltLab(subjects, note));
        const designs =
          running === undefined ? loadDesigns(subjects, note) : [await readClusterDesign(running, note)];
        if (changes) {
          const predicted = await Promise.all(designs.map(predictChanges));
          printResult(output, predicted.flat(), predicted.map(renderChangePredictions).join('\n'));
          return;
        }
        const predictions = await Promise.all(designs.map((design) => predict(design)));
        printResult(output, predictions, renderPredictions(predictions));
      },
    );
}

export function renderPredictions(predictions: readonly ClusterPrediction[]): string {
  const [only, another] = predictions;
  if (only && !another) {
    const head = ['scenario', ...Object.values(CAPABILITY_HEADINGS)];
    const rows = only.scenarios.map(({ scenario, outages }) => [
      scenario,
      ...Object.keys(CAPABILITY_HEADINGS).map((name) => outages[name] ?? '–'),
    ]);
    return `Longest outages that the design of ${only.cluster} allows\n\n${alignColumns([head, ...rows]).join('\n')}\n`;
  }
  const names = new Set(predictions.flatMap(({ scenarios }) => scenarios.map(({ scenario }) => scenario)));
  const rows = [...names].map((name) => [
    name,
    ...predictions.map(
      ({ scenarios }) => scenarios.find(({ scenario }) => scenario === name)?.outages['api'] ?? '–',
    ),
  ]);
  const head = ['scenario', ...predictions.map(({ cluster }) => cluster)];
  return `Longest outages of the API that these designs allow\n\n${alignColumns([head, ...rows]).join('\n')}\n`;
}

/**
 * Renders the scenarios whose API outage each design change would alter. The first prediction is for the current design, and each further
 * prediction is for one change.
 */
export function renderChangePredictions([now, ...changed]: readonly ClusterPrediction[]): string {
  const before = new Map(now?.scenarios.map(({ scenario, outages }) => [scenario, outages['api']]));
  const groups = changed.map(({ cluster: change, scenarios }) => {
    const rows = scenarios.flatMap(({ scenario, outages: { api = '' } }) => {
      const was = before.get(scenario);
      return was === undefined || was === api ? [] : [[`  ${scenario}`, `${was}, then ${api}`]];
    });
    return rows.length === 0 ? '' : `--change ${change}\n${alignColumns(rows).join('\n')}\n\n`;
  });
  const design = `the design of ${now?.cluster ?? ''}`;
  const improved = groups.join('');
  if (improved === '') return `No known change would shorten the outages of the API that ${design} allows.\n`;
  return `Longest outages of the API that ${design} allows, now and with one change\n
${improved}Try a change on a lab: holdfast run <scenario> --change <change>\n`;
}
