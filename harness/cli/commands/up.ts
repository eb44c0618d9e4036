// holdfast up: creates a cluster and keeps it running.
import { type Command } from 'commander';
import { shellQuote } from '../../hosts/host.ts';
import { SEED_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import { create, type Created } from '../../run/labs/create.ts';
import { CREATE_OPTIONS } from '../../run/options/options.ts';
import { interruptible } from '../../util/processes/interruptible.ts';
import { Progress } from '../../util/terminal-progress.ts';
import { addFlags, jsonFlag, requestFrom } from '../flags/options.ts';
import { print, type ProgressFlags } from '../terminal/outputs.ts';
import { shownBy } from '../terminal/terminal-view.ts';
import { type SeedPlanFlags, showSeedPlan } from '../views/seed-plan.ts';

const HELP = `
Examples:
  holdfast up                                  create a cluster, and print the path of its kubeconfig
  holdfast up --instance 1                     create a second cluster next to the first
  holdfast up --kubernetes latest              use the newest Kubernetes release
  holdfast up --json | jq .provision           show how long each step took
  holdfast up --profile v1.4.5 --dry-run       show the installation plan for each host
  holdfast up --profile v1.4.5 --bundle k8s    install from the rpms and images in the directory k8s`;

export function defineCommand(command: Command): void {
  addFlags(command, CREATE_OPTIONS)
    .option(
      '--dry-run',
      `${SEED_PROFILE.name} only: print the installation plan for each host, without changing anything`,
    )
    .option('--verbose', 'print every provisioning step')
    .addOption(jsonFlag('print the lab and the duration of each step as JSON'))
    .addHelpText('after', HELP)
    .action(async (flags: SeedPlanFlags & ProgressFlags) => {
      if (flags.dryRun) return showSeedPlan(flags);
      const request = requestFrom(CREATE_OPTIONS, flags);
      const progress = new Progress({ ...flags, isBrief: !flags.verbose });
      const created = await interruptible(progress, (signal) => create(request, shownBy(progress, signal)));
      print(flags.output, summaryOf(created), textOf(created));
    });
}

function summaryOf({ cluster: run, lab, kubeconfig, totalMs, steps, repairs }: Created): object {
  const { instance, topology } = lab;
  return { run, instance, vip: topology.vip.address, kubeconfig, provision: { totalMs, steps }, repairs };
}

function textOf({ cluster, lab, kubeconfig = '', totalMs, repairs = [] }: Created): string {
  const repaired = repairs.map(
    ({ host, said, chapter, commands }) =>
      `${host}: "${said}"; repaired as described in chapter ${chapter}:\n${commands.map((one) => `  ${one}\n`).join('')}`,
  );
  const { address } = lab.topology.vip;
  return `${repaired.join('')}cluster ${cluster} is up after ${(totalMs / 1000).toFixed(1)} s, VIP ${address}
export KUBECONFIG=${shellQuote([kubeconfig])}`;
}
