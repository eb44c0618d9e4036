// Determines which components run on a host and what restarts them, according to the host's distribution.
import {
  type ClusterComponent,
  type DistributionName,
  CLUSTER_PROCESS_NAMES,
  isBalancerProgram,
  type ProcessName,
} from '../../domain/description.ts';
import { type Distribution, DISTRIBUTIONS } from '../../domain/distributions.ts';
import type { HostSurvey } from './host-survey.ts';
import { findPodOfProgram } from './manifests.ts';

/** The programs that also run on workers. */
const WORKER_PROGRAMS: readonly ProcessName[] = ['kubelet', 'containerd'];

/** Returns undefined if the host shows no trace of a known distribution. */
export function detectDistributionName({ units, marks }: HostSurvey): DistributionName | undefined {
  const names = Object.keys(DISTRIBUTIONS) as readonly DistributionName[];
  return names.find((name) => DISTRIBUTIONS[name].marks.some((mark) => [...units, ...marks].includes(mark)));
}

/** Whether a host runs a program, or is configured to do so. */
export function hasProgram(survey: HostSurvey, name: ProcessName): boolean {
  const isConfigured = findPodOfProgram(survey.pods, name) !== undefined || survey.units.includes(name);
  return isConfigured || survey.programs[name] !== undefined || unitEmbedding(survey, name) !== undefined;
}

/** @param runtimeUnit the systemd unit of the container runtime; the program name "containerd" stands for any runtime */
export function detectComponents(
  survey: HostSurvey,
  host: string,
  runtimeUnit: string,
): readonly ClusterComponent[] {
  return CLUSTER_PROCESS_NAMES.flatMap((program): readonly ClusterComponent[] => {
    // HAProxy and nginx count only if they serve the VIP, which balancer.ts decides.
    if (isBalancerProgram(program)) return [];
    const embeddingUnit = unitEmbedding(survey, program);
    if (embeddingUnit !== undefined) return [{ host, program, supervisor: 'systemd', unit: embeddingUnit }];
    const unit = program === 'containerd' ? runtimeUnit : program;
    if (survey.units.includes(unit)) return [{ host, program, supervisor: 'systemd', unit }];
    const isRunning = survey.programs[program] !== undefined;
    const pod = findPodOfProgram(survey.pods, program);
    if (pod && !(isRunning && distributionOfSurvey(survey).startedByPods?.includes(program)))
      return [
        { host, program, supervisor: 'static-pod', pod: `${pod.name}-${host}`, ...nonDefaultNamespace(pod) },
      ];
    if (!isRunning) return [];
    const parent = findActiveUnit(survey, ({ starts = [] }) => starts.includes(program));
    return [{ host, program, supervisor: 'parent', ...(parent !== undefined && { unit: parent }) }];
  });
}

export function nonDefaultNamespace({
  namespace,
}: HostSurvey['pods'][number]): Pick<ClusterComponent, 'namespace'> {
  return namespace === undefined || namespace === 'kube-system' ? {} : { namespace };
}

/** Returns the facts about the host's distribution, or about kubeadm if no distribution was recognised. */
export function distributionOfSurvey(survey: HostSurvey): Distribution {
  return DISTRIBUTIONS[detectDistributionName(survey) ?? 'kubeadm'];
}

/** Returns the active unit whose main process embeds the program. k3s embeds etcd only if it uses no other database. */
function unitEmbedding(survey: HostSurvey, program: ProcessName): string | undefined {
  const { workerMark = '' } = distributionOfSurvey(survey);
  if (program === 'etcd' && survey.programs.etcd === undefined) return undefined;
  if (survey.disabled?.includes(program)) return undefined;
  if (survey.marks.includes(workerMark) && !WORKER_PROGRAMS.includes(program)) return undefined;
  return findActiveUnit(survey, ({ contains = [] }) => contains.includes(program));
}

type ProgramsOfUnit = NonNullable<Distribution['units']>[string];

function findActiveUnit(survey: HostSurvey, fits: (content: ProgramsOfUnit) => boolean): string | undefined {
  const units = Object.entries(distributionOfSurvey(survey).units ?? {});
  return units.find(([unit, content]) => survey.units.includes(unit) && fits(content))?.[0];
}
