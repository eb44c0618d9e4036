// Reads what the pods of the user's application logged on one host. The files are read, because the API may be down.
import type { Host } from '../../hosts/host.ts';
import { parseLogLine, printLogs } from './program-logs.ts';

export interface PodLogLine {
  /** Such as "shop/db-0". */
  readonly pod: string;
  readonly container: string;
  /** The time of the line on the host's clock. */
  readonly epochMs: number;
  /** The message, which may contain secrets. */
  readonly text: string;
}

/** Captures the namespace, the pod and the container in the path of a log file. */
const POD_LOG_PATH_PATTERN = /^\/\S+\/([^/_]+)_([^/_]+)_[^/]+\/([^/]+)\/\d+\.log\S*$/;

/**
 * @param workloads such as "StatefulSet shop/db"; the names of pods begin with the name of their workload
 * @param agoS the start and end of the period, in seconds before now
 */
export async function readApplicationLogs(
  host: Host,
  workloads: readonly string[],
  agoS: { readonly from: number; readonly to: number },
): Promise<readonly PodLogLine[]> {
  const places = workloads.flatMap((workload) => {
    const [, namespace, name] = /^\S+ ([a-z0-9-]+)\/([a-z0-9.-]+)$/.exec(workload) ?? [];
    return namespace && name ? `pod=${name}*_${namespace}` : [];
  });
  if (places.length === 0) return [];
  return parseApplicationLogs([...(await printLogs(host, places, agoS)).values()].join('\n'));
}

/** The path of each file precedes its lines. A file is listed twice if the name of one workload begins with that of another. */
export function parseApplicationLogs(output: string): readonly PodLogLine[] {
  const files = new Map<string, PodLogLine[]>();
  let current: (Pick<PodLogLine, 'pod' | 'container'> & { readonly lines: PodLogLine[] }) | undefined;
  for (const text of output.split('\n')) {
    const [path, namespace = '', name = '', container = ''] = POD_LOG_PATH_PATTERN.exec(text) ?? [];
    if (path !== undefined) {
      current = { pod: `${namespace}/${name}`, container, lines: [] };
      files.set(path, current.lines);
    } else {
      const line = parseLogLine(text);
      if (line) current?.lines.push({ pod: current.pod, container: current.container, ...line });
    }
  }
  return [...files.values()].flat();
}
