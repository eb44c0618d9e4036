// holdfast up: creates a cluster and keeps it running.
import { type Command } from 'commander';
import { shellQuote } from '../../hosts/host.ts';
import { hasMovingVip } from '../../domain/endpoint.ts';
import { V145_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import { createPersistentLab, type CreatedLab } from '../../run/labs/create.ts';
import { CREATE_OPTIONS } from '../../run/options/options.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { addFlags, jsonFlag, requestFromFlags } from '../flags/options.ts';
import { printResult, type ProgressFlags } from '../terminal/outputs.ts';
import { terminalProgressHooks } from '../terminal/terminal-view.ts';
import { type InstallPlanFlags, printInstallPlan } from '../views/seed-plan.ts';

const UP_HELP = `
Examples:
  holdfast up                                  create a cluster, and print the path of its kubeconfig
  holdfast up --topology shop.yaml             create a cluster with your application, or update the application
  holdfast up --instance 1                     create a second cluster next to the first
  holdfast up --kubernetes latest              use the newest Kubernetes release
  holdfast up --json | jq .provision           show how long each step took
  holdfast up --profile v1.4.5 --dry-run       show the installation plan for each host
  holdfast up --profile v1.4.5 --bundle k8s    install from the rpms and images in the directory k8s`;

export function defineCommand(command: Command): void {
  addFlags(command, CREATE_OPTIONS)
    .option(
      '--dry-run',
      `${V145_PROFILE.name} only: print the installation plan for each host, without changing anything`,
    )
    .option('--verbose', 'print every provisioning step')
    .addOption(jsonFlag('print the lab and the duration of each step as JSON'))
    .addHelpText('after', UP_HELP)
    .action(async (flags: InstallPlanFlags & ProgressFlags) => {
      if (flags.dryRun) return printInstallPlan(flags);
      const request = requestFromFlags(CREATE_OPTIONS, flags);
      const progress = new TerminalProgress({ ...flags, isBrief: !flags.verbose });
      const created = await runInterruptibly(progress, (signal) =>
        createPersistentLab(request, terminalProgressHooks(progress, signal)),
      );
      printResult(flags.output, createdLabJson(created), renderCreatedLab(created));
    });
}

function createdLabJson({ cluster: run, lab, kubeconfig, totalMs, steps, repairs }: CreatedLab): object {
  const { instance, topology } = lab;
  return { run, instance, vip: topology.vip.address, kubeconfig, provision: { totalMs, steps }, repairs };
}

function renderCreatedLab({
  cluster,
  lab,
  kubeconfig = '',
  totalMs,
  steps,
  repairs = [],
}: CreatedLab): string {
  const repaired = repairs.map(
    ({ host, said, chapter, commands }) =>
      `${host}: "${said}"; repaired as described in chapter ${chapter}:\n${commands.map((one) => `  ${one}\n`).join('')}`,
  );
  const { address } = lab.topology.vip;
  const state = steps.length === 0 ? 'is up to date' : `is up after ${(totalMs / 1000).toFixed(1)} s`;
  return `${repaired.join('')}cluster ${cluster} ${state}, ${hasMovingVip(lab.topology) ? 'VIP' : 'endpoint'} ${address}
export KUBECONFIG=${shellQuote([kubeconfig])}`;
}
