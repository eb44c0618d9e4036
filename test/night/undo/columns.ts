// The ways in which the harness can end while a fault is active.
import { EXIT_CODES } from '../../../harness/util/errors.ts';

const EVERYWHERE = ['normal', 'exception', 'SIGINT', 'SIGTERM', 'SIGKILL', 'SIGKILL + reboot'] as const;
const WITH_NETWORK = ['network lost'] as const;
export type Column = (typeof EVERYWHERE | typeof WITH_NETWORK)[number];

/** How the harness reaches the hosts: without a network, or over one that it can lose. */
export const TRANSPORTS = ['docker', 'ssh', 'pods'] as const;
export type Transport = (typeof TRANSPORTS)[number];

export function columnsOver(way: Transport): readonly Column[] {
  return way === 'docker' ? EVERYWHERE : [...EVERYWHERE, ...WITH_NETWORK];
}

interface Ending {
  /** Exit code of the child process; undefined when it is killed. */
  readonly exitCode: number | undefined;
  /** The harness does not heal the fault; the hosts must do so themselves. */
  readonly unhealed?: true;
  readonly signal?: 'SIGINT' | 'SIGTERM';
}

export const ENDINGS: Readonly<Record<Column, Ending>> = {
  normal: { exitCode: 0 },
  exception: { exitCode: 0 },
  SIGINT: { exitCode: 130, signal: 'SIGINT' },
  SIGTERM: { exitCode: 143, signal: 'SIGTERM' },
  SIGKILL: { exitCode: undefined, unhealed: true },
  'SIGKILL + reboot': { exitCode: undefined, unhealed: true },
  'network lost': { exitCode: EXIT_CODES.inconclusive, unhealed: true },
};

/** Ignores case, spaces and dashes: "sigint", "SIGKILL+reboot". */
export function columnNamed(typed: string, columns: readonly Column[]): Column | undefined {
  const plain = (text: string): string => text.toLowerCase().replaceAll(/[\s-]/g, '');
  return columns.find((column) => plain(column) === plain(typed));
}
