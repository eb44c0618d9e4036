// Lets each program check the user's files. A rejection is bad input, in the words of that program; a warning becomes a finding.
import { userStaticPods } from '../../../config/lab-files/host-files.ts';
import type { HostPlan } from '../../../domain/description.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import { EnvironmentError, type UsageError } from '../../../util/errors.ts';
import { createSecretMasker } from '../../../util/secrets.ts';
import { describeOlderProgram } from '../../images/newer-programs.ts';
import { chosenVersion, isOlderThanWanted } from '../../images/profiles/host-programs.ts';
import { howToSupply } from '../../images/release/program-archives.ts';
import { engineArchitecture } from '../../providers/engine/architecture.ts';
import { type ClusterCreationContext, runOnEachHost } from '../context.ts';
import { ProgramCrashError, runWithCrashMonitor } from '../crash-monitor.ts';
import { checkKubeadm } from './kubeadm-check.ts';
import { checkPrograms, type CheckResult } from './program-checks.ts';
import { errorOfRejections, MAX_LINES_QUOTED, type Rejection } from './rejection-error.ts';
import { recordRemarks } from './remarks.ts';
import { describeMissingFiles, pathsOfUnit, unitRejection, unitsToStart } from './unit-files.ts';

/** The apiserver and kubelet are monitored in every lab. */
const OTHER_CLUSTER_CONTAINERS = ['kube-controller-manager', 'kube-scheduler', 'etcd', 'kube-proxy'];

/** These lines of systemd and HAProxy name no cause. */
const ROUTINE_LOG_PATTERN = String.raw`^(Failed to start|Start|Stopp|\[NOTICE\])|\.service: (Failed with result|Scheduled restart|Start request|Consumed|Deactivated)`;

/**
 * Asks the programs on each host about the files that are in place, and changes nothing there. Warnings are recorded in the lab, and
 * become findings of each run on it.
 * @throws UsageError with all rejections
 */
export async function checkUserFiles(context: ClusterCreationContext): Promise<void> {
  const { lab, topology, signal } = context;
  const byHost = new Map<HostPlan, readonly CheckResult[]>();
  await runOnEachHost(context, topology.hosts, async (host, plan) => {
    const asked = await Promise.all([
      checkPrograms(topology, host, signal),
      checkKubeadm(context, host, plan),
    ]);
    byHost.set(plan, asked.flat());
  });
  const results = topology.hosts.flatMap((plan) => byHost.get(plan) ?? []);
  const rejections = results.flatMap((one) => one.rejections);
  if (rejections.length > 0)
    throw errorOfRejections(topology, [...rejections, ...(await findUnitsWithMissingFiles(context))]);
  await recordRemarks(
    lab,
    results.flatMap(({ remarks }) => remarks),
  );
}

/** A build that ends now starts no unit, so these failures would show only in the next attempt. */
async function findUnitsWithMissingFiles({
  lab,
  topology,
  signal,
}: ClusterCreationContext): Promise<Rejection[]> {
  const found = topology.hosts.flatMap((plan) =>
    unitsToStart(topology, plan)
      .filter((unit) => pathsOfUnit(topology, plan.name, unit).length > 0)
      .map(async (unit) => {
        const words = await describeMissingFiles(lab.host(plan.name), unit, signal);
        return words === '' ? [] : [unitRejection(topology, plan.name, unit, words)];
      }),
  );
  return (await Promise.all(found)).flat();
}

/** Returns the error with the program's words, in which each path on the host is replaced by the path in the user's repository. */
export function rejectionError(
  topology: DescribedTopology,
  host: string,
  what: string,
  words: string,
): UsageError {
  return errorOfRejections(topology, [{ host, what, words }]);
}

/** Returns the end of a program's log, whether it runs as a unit or in a static pod. */
export async function lastWordsOf(host: Host, program: string, signal: AbortSignal): Promise<string> {
  const script = `{ journalctl --sync; journalctl --unit "$1" --output cat --no-pager --quiet | grep -Ev "$2"
cat /var/log/containers/*_"$1"-*.log | cut -d ' ' -f 4-; } 2> /dev/null | sed -E 's/^(\\[[A-Z]+\\]) +\\([0-9]+\\) :/\\1/' | awk '!seen[$0]++' | tail -n ${MAX_LINES_QUOTED}`;
  const { stdout } = await host.run(['sh', '-c', script, 'sh', program, ROUTINE_LOG_PATTERN], {
    signal,
    acceptExitCodes: ANY_EXIT_CODE,
  });
  return createSecretMasker()(stdout.trim());
}

const UNKNOWN_ETCD_SETTING_PATTERN = /flag provided but not defined: .*|invalid value .* for flag .*/;

/** Returns the error for a flag that etcd has refused. The user's file is blamed only if the lab has the version of etcd that it is for. */
export async function findRefusedEtcdFlag(
  { topology, profile, signal }: Pick<ClusterCreationContext, 'topology' | 'profile' | 'signal'>,
  host: Host,
): Promise<Error | undefined> {
  const script = `{ journalctl --unit etcd --output cat --no-pager --quiet; cat /var/log/containers/*_etcd-*.log; } 2> /dev/null | grep -m 1 -E "$1"`;
  const argv = ['sh', '-c', script, 'sh', UNKNOWN_ETCD_SETTING_PATTERN.source];
  const { stdout } = await host.run(argv, { signal, acceptExitCodes: ANY_EXIT_CODE });
  const [words] = UNKNOWN_ETCD_SETTING_PATTERN.exec(createSecretMasker()(stdout)) ?? [];
  if (words === undefined) return undefined;
  const { etcd } = profile.programs;
  const version = chosenVersion('etcd', etcd);
  if (!isOlderThanWanted('etcd', etcd))
    return rejectionError(topology, host.name, `etcd ${version} does not start with your files`, words);
  return new EnvironmentError(
    `${host.name}: ${describeOlderProgram(profile, 'etcd')}, and it does not start: ${words}`,
    {
      hint: howToSupply([
        { program: 'etcd', version: etcd.wanted, architecture: await engineArchitecture() },
      ]),
    },
  );
}

/**
 * Runs `work`, and ends it early if a program on the host keeps crashing.
 * @throws UsageError if that happens with the user's files
 */
export async function runWatchingPrograms<T>(
  { topology, profile, signal }: ClusterCreationContext,
  host: Host,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { userFiles } = topology;
  if (!userFiles) return runWithCrashMonitor(host, signal, work);
  const pods = userStaticPods(topology, host.name);
  const containers = [
    ...OTHER_CLUSTER_CONTAINERS,
    ...pods.flatMap((pod) => pod.containers.map(({ name }) => name)),
  ];
  try {
    return await runWithCrashMonitor(host, signal, work, [...new Set(containers)]);
  } catch (thrown) {
    if (!(thrown instanceof ProgramCrashError)) throw thrown;
    // An apiserver without etcd crashes too, and may be noticed first.
    const refusal = await findRefusedEtcdFlag({ topology, profile, signal }, host);
    if (refusal) throw refusal;
    const { program, reason } = thrown;
    const pod = pods.find((one) => one.containers.some(({ name }) => name === program));
    const sources = pod?.file ?? (userFiles.kubeadm.map(({ source }) => source).join(', ') || 'your files');
    throw rejectionError(topology, host.name, `${program} does not start with ${sources}`, reason);
  }
}
