// Determines which components run on a host and what restarts them, according to the host's distribution.
import {
  type Component,
  type DistributionName,
  PROCESSES,
  type ProcessName,
} from '../../domain/description.ts';
import { type Distribution, DISTRIBUTIONS } from '../../domain/distributions.ts';
import type { HostSurvey } from './host-survey.ts';
import { podRunning } from './manifests.ts';

/** The programs that also run on workers. */
const ON_WORKERS: readonly ProcessName[] = ['kubelet', 'containerd'];

/** Returns undefined if the host shows no trace of a known distribution. */
export function distributionOf({ units, marks }: HostSurvey): DistributionName | undefined {
  const names = Object.keys(DISTRIBUTIONS) as readonly DistributionName[];
  return names.find((name) => DISTRIBUTIONS[name].marks.some((mark) => [...units, ...marks].includes(mark)));
}

/** Whether a host runs a program, or is configured to do so. */
export function hasProgram(survey: HostSurvey, name: ProcessName): boolean {
  const isConfigured = podRunning(survey.pods, name) !== undefined || survey.units.includes(name);
  return isConfigured || survey.programs[name] !== undefined || containerOf(survey, name) !== undefined;
}

/** @param runtimeUnit the systemd unit of the container runtime; the program name "containerd" stands for any runtime */
export function componentsOn(survey: HostSurvey, host: string, runtimeUnit: string): readonly Component[] {
  return PROCESSES.flatMap((program): readonly Component[] => {
    const container = containerOf(survey, program);
    if (container !== undefined) return [{ host, program, supervisor: 'systemd', unit: container }];
    const unit = program === 'containerd' ? runtimeUnit : program;
    if (survey.units.includes(unit)) return [{ host, program, supervisor: 'systemd', unit }];
    const isRunning = survey.programs[program] !== undefined;
    const pod = podRunning(survey.pods, program);
    if (pod && !(isRunning && rowOf(survey).startedByPods?.includes(program)))
      return [{ host, program, supervisor: 'static-pod', pod: `${pod.name}-${host}`, ...namespaceOf(pod) }];
    if (!isRunning) return [];
    const parent = unitWith(survey, ({ starts = [] }) => starts.includes(program));
    return [{ host, program, supervisor: 'parent', ...(parent !== undefined && { unit: parent }) }];
  });
}

function namespaceOf({ namespace }: HostSurvey['pods'][number]): Pick<Component, 'namespace'> {
  return namespace === undefined || namespace === 'kube-system' ? {} : { namespace };
}

/** Returns the facts about the host's distribution, or about kubeadm if no distribution was recognised. */
export function rowOf(survey: HostSurvey): Distribution {
  return DISTRIBUTIONS[distributionOf(survey) ?? 'kubeadm'];
}

/** Returns the active unit whose main process embeds the program. k3s embeds etcd only if it uses no other database. */
function containerOf(survey: HostSurvey, program: ProcessName): string | undefined {
  const { workerMark = '' } = rowOf(survey);
  if (program === 'etcd' && survey.programs.etcd === undefined) return undefined;
  if (survey.disabled?.includes(program)) return undefined;
  if (survey.marks.includes(workerMark) && !ON_WORKERS.includes(program)) return undefined;
  return unitWith(survey, ({ contains = [] }) => contains.includes(program));
}

type UnitContent = NonNullable<Distribution['units']>[string];

function unitWith(survey: HostSurvey, fits: (content: UnitContent) => boolean): string | undefined {
  const units = Object.entries(rowOf(survey).units ?? {});
  return units.find(([unit, content]) => survey.units.includes(unit) && fits(content))?.[0];
}
