// Copies the hosts' logs to the run folder: hosts/<name>/<log>.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Host } from '../../hosts/host.ts';
import { asError } from '../../util/errors.ts';
import { withoutSecrets } from '../../util/secrets.ts';

const LOGS: Readonly<Record<string, string>> = {
  // From all boots, to include the time before a power cut.
  'journal.log': 'journalctl --utc --no-pager --output=short-precise --lines=8000',
  'keepalived.log': 'cat /var/log/keepalived.log 2>/dev/null || true',
  'pods.log':
    'cd /var/log/pods 2>/dev/null && for log in */*/*.log; do echo "==> $log"; tail -n 200 "$log"; done || true',
};

/** If a log cannot be collected, its file contains the error. */
export async function collectHostLogs(hosts: readonly Host[], folder: string): Promise<void> {
  await Promise.all(
    hosts.map(async (host) => {
      const hostFolder = join(folder, host.name);
      await mkdir(hostFolder, { recursive: true });
      for (const [file, command] of Object.entries(LOGS)) {
        const text = await host.run(['sh', '-c', command], { timeoutMs: 20_000 }).then(
          ({ stdout }) => stdout,
          (thrown: unknown) => `not collected: ${asError(thrown).message}\n`,
        );
        if (text !== '') await writeFile(join(hostFolder, file), withoutSecrets(text));
      }
    }),
  );
}
