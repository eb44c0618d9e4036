// Describes the events of `holdfast watch`: the start and end of the user's command, and changes to the cluster.
import type { ClusterChange } from '../../record/cluster-changes.ts';
import type { CommandRan } from '../../record/events.ts';

export function describeCommandEvent({ line, exitCode }: CommandRan): string {
  return exitCode === undefined ? `${line} starts` : `${line} ends with exit code ${exitCode}`;
}

export function describeClusterChange({
  what,
  host,
  program,
  was = 'none',
  is = 'none',
}: ClusterChange): string {
  const subject = [program, host].filter((part) => part !== undefined).join(' on ');
  switch (what) {
    case 'version':
      return `${subject} went from ${was} to ${is}`;
    case 'leader':
      return `the leader of ${subject} moved from ${was} to ${is}`;
    case 'note':
      return `note: ${is}`;
    case 'restarted':
    case 'rebooted':
      return `${subject} ${what}`;
    case 'joined':
      return `${subject} joined the cluster`;
    case 'removed':
      return `${subject} was removed from the cluster`;
    case 'cordoned':
    case 'uncordoned':
      return `${subject} was ${what}`;
    case 'ready':
      return `${subject} became Ready`;
    case 'not ready':
      return `${subject} became NotReady`;
  }
}
