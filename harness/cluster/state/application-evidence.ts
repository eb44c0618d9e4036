// Reads the events and the last log lines that show why a part of the user's application is not ready.
import type { CoreV1Event, V1Pod } from '@kubernetes/client-node';
import { describeApiResponse, listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { QuotedOutput, UnreadyApplication } from '../../record/application.ts';
import { asError } from '../../util/errors.ts';
import { quotableEnd } from '../../util/quotable.ts';
import { unreadyContainersOf, type UnreadyPart } from './application.ts';

const MAX_PARTS_WITH_EVIDENCE = 3;
const MAX_EVENTS = 8;
const MAX_LOG_LINES = 20;

/** What cannot be read is named in place of its text. */
export async function withEvidence(api: KubeApi, parts: readonly UnreadyPart[]): Promise<UnreadyApplication> {
  const output: QuotedOutput[] = [];
  const quote = async (title: string, lines: number, reading: Promise<string>): Promise<void> => {
    const text = await reading.catch((thrown: unknown) => `not read: ${asError(thrown).message}`);
    output.push({ title, text: quotableEnd(text, lines) || '(none)' });
  };
  for (const part of parts.slice(0, MAX_PARTS_WITH_EVIDENCE)) {
    const events = readEventsOf(api, part).then((found) => found.map(describeEvent).join('\n'));
    await quote(`Events of ${part.name}`, MAX_EVENTS, events);
    const { pod = {} } = part;
    for (const { name, state, restartCount } of unreadyContainersOf(pod)) {
      if (state?.waiting && restartCount === 0) continue;
      await quote(`Log of ${part.name}, container ${name}`, MAX_LOG_LINES, readLog(api, pod, name));
    }
  }
  return { parts: parts.map(({ name, reason }) => ({ name, reason })), output };
}

/** Includes the events of a pod's claims, and of a Deployment's ReplicaSets. The newest event comes last. */
export async function readEventsOf(
  api: KubeApi,
  { metadata, pod }: UnreadyPart,
): Promise<readonly CoreV1Event[]> {
  const claims = (pod?.spec?.volumes ?? []).map((volume) => volume.persistentVolumeClaim?.claimName);
  const isRelated = ({ involvedObject: { kind, name = '' } }: CoreV1Event): boolean =>
    pod
      ? kind === 'PersistentVolumeClaim' && claims.includes(name)
      : kind === 'ReplicaSet' && name.replace(/-\w+$/, '') === metadata.name;
  const timeOf = (event: CoreV1Event): number =>
    new Date(event.lastTimestamp ?? event.eventTime ?? 0).getTime();
  // Events outlive their objects, so an earlier installation may have left some with the same names.
  const createdMs = new Date(metadata.creationTimestamp ?? 0).getTime();
  const path = `/api/v1/namespaces/${metadata.namespace ?? 'default'}/events`;
  return (await listObjectsAtPath<CoreV1Event>(api, path))
    .filter((one) => one.involvedObject.uid === metadata.uid || (isRelated(one) && timeOf(one) >= createdMs))
    .toSorted((one, other) => timeOf(one) - timeOf(other));
}

function describeEvent({ type = '', reason = '', message = '', count = 1 }: CoreV1Event): string {
  return `${type} ${reason}${count > 1 ? ` (${count} times)` : ''}: ${message.trim()}`;
}

async function readLog(api: KubeApi, { metadata }: V1Pod, container: string): Promise<string> {
  const pod = `/api/v1/namespaces/${metadata?.namespace ?? ''}/pods/${metadata?.name ?? ''}`;
  const answer = await api.request('GET', `${pod}/log?container=${container}&tailLines=${MAX_LOG_LINES}`);
  if (answer.status !== 200) throw new Error(describeApiResponse(answer));
  return answer.body;
}
