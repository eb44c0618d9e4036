// Runs the scripts that collect snapshot data on hosts.
import { YIELD } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { Description } from '../../domain/description.ts';
import type { Unread } from '../../domain/snapshot.ts';
import { briefReason } from '../../util/errors.ts';
import { sectionsOf } from '../sections.ts';

const TIMEOUT_MS = 15_000;

export const AWAY = 'a fault has switched it off or frozen it';

export interface Hosts {
  readonly topology: Description;
  /** Runs a POSIX sh script on a host, and splits its output into "@@" sections. Failures are returned as `Unread` and never thrown. */
  readonly read: (host: string, script: string) => Promise<ReadonlyMap<string, string> | Unread>;
}

export function hostsOf(testbed: Testbed, away: readonly string[]): Hosts {
  return {
    topology: testbed.descriptor.topology,
    read: async (host, script) => {
      if (away.includes(host)) return { unread: AWAY };
      try {
        const argv = ['sh', '-c', `${YIELD}\n${script}\ntrue`];
        return sectionsOf((await testbed.host(host).run(argv, { timeoutMs: TIMEOUT_MS })).stdout);
      } catch (thrown) {
        return { unread: briefReason(thrown) };
      }
    },
  };
}
