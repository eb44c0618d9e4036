// Runs the scripts that collect snapshot data on hosts.
import { LOWER_PRIORITY_COMMAND } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { Description } from '../../domain/description.ts';
import type { UnreadReason } from '../../domain/snapshot.ts';
import { briefErrorReason } from '../../util/errors.ts';
import { parseOutputSections } from '../sections.ts';

const SCRIPT_TIMEOUT_MS = 15_000;

export const HOST_DOWN_BY_FAULT_REASON = 'a fault has switched it off or frozen it';

export interface HostScriptRunner {
  readonly topology: Description;
  /** Runs a POSIX sh script on a host, and splits its output into "@@" sections. Failures are returned as `Unread` and never thrown. */
  readonly read: (host: string, script: string) => Promise<ReadonlyMap<string, string> | UnreadReason>;
}

export function createHostScriptRunner(testbed: Testbed, downHosts: readonly string[]): HostScriptRunner {
  return {
    topology: testbed.descriptor.topology,
    read: async (host, script) => {
      if (downHosts.includes(host)) return { unread: HOST_DOWN_BY_FAULT_REASON };
      try {
        const argv = ['sh', '-c', `${LOWER_PRIORITY_COMMAND}\n${script}\ntrue`];
        return parseOutputSections(
          (await testbed.host(host).run(argv, { timeoutMs: SCRIPT_TIMEOUT_MS })).stdout,
        );
      } catch (thrown) {
        return { unread: briefErrorReason(thrown) };
      }
    },
  };
}
