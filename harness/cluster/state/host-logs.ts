// Copies the hosts' logs to the run folder: hosts/<name>/<log>.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Testbed } from '../../hosts/provider.ts';
import type { Description } from '../../domain/description.ts';
import { asError } from '../../util/errors.ts';
import { stripControlCharacters } from '../../util/escape.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import { logSourcesOnHost } from './program-logs.ts';

/** The command reads the journal of all boots, to include the time before a power cut. */
const JOURNALCTL_COMMAND = ['journalctl', '--utc', '--no-pager', '--output=short-precise', '--lines=8000'];
const KEEPALIVED_LOG_COMMAND = ['sh', '-c', 'cat /var/log/keepalived.log 2>/dev/null || true'];
/** A script that prints the end of pod logs. Its arguments are globs for the pods' log folders, which are named <namespace>_<pod>_<uid>. */
const POD_LOGS_SCRIPT = `cd /var/log/pods 2>/dev/null || exit 0
for pod in $*; do for log in "$pod"/*/*.log; do [ ! -e "$log" ] || { echo "==> $log"; tail -n 200 "$log"; }; done; done; true`;

/** Maps the name of each log file to the command that prints its content. */
type LogCommands = Readonly<Record<string, readonly string[]>>;

const LOG_FILE_COMMANDS: LogCommands = {
  'keepalived.log': KEEPALIVED_LOG_COMMAND,
  'pods.log': ['sh', '-c', POD_LOGS_SCRIPT, 'sh', '*'],
};

/**
 * If a log cannot be collected, its file contains the error.
 * @param lastMs limits the systemd journal of a lab to this recent time
 */
export async function collectHostLogs(
  { hosts, descriptor: { provider, topology } }: Pick<Testbed, 'hosts' | 'descriptor'>,
  folder: string,
  lastMs?: number,
): Promise<void> {
  const withoutSecrets = createSecretMasker();
  // A lab on the user's own hosts shares the systemd journal with sudo, cron and other programs, so only the cluster's logs are collected
  // there.
  const ownsHosts = topology.cluster.isLab && provider !== 'inventory';
  const since = lastMs === undefined ? [] : [`--since=-${Math.ceil(lastMs / 1000)}s`];
  const all = { 'journal.log': [...JOURNALCTL_COMMAND, ...since], ...LOG_FILE_COMMANDS };
  await Promise.all(
    hosts.map(async (host) => {
      const hostFolder = join(folder, host.name);
      await mkdir(hostFolder, { recursive: true });
      for (const [file, argv] of Object.entries(
        ownsHosts ? all : componentLogCommands(host.name, topology),
      )) {
        const text = await host.run(argv, { timeoutMs: 20_000 }).then(
          ({ stdout }) => stdout,
          (thrown: unknown) => `not collected: ${asError(thrown).message}\n`,
        );
        if (text !== '')
          await writeFile(join(hostFolder, file), withoutSecrets(stripControlCharacters(text)));
      }
    }),
  );
}

/**
 * Selects only the logs of the cluster's own components, because no mask can recognise every secret that applications and administrators
 * log.
 */
function componentLogCommands(host: string, topology: Description): LogCommands {
  const places = [...new Set(logSourcesOnHost(host, topology).map(({ place }) => place))];
  const named = (kind: string): readonly string[] =>
    places.flatMap((place) => (place.startsWith(`${kind}=`) ? place.slice(kind.length + 1) : []));
  const [units, files] = [named('unit'), named('file')];
  return {
    // Without a unit, journalctl would print everything.
    ...(units.length > 0 && {
      'journal.log': [...JOURNALCTL_COMMAND, ...units.map((unit) => `--unit=${unit}`)],
    }),
    'keepalived.log': KEEPALIVED_LOG_COMMAND,
    ...(files.length > 0 && { 'kubelet.log': ['tail', '-n', '2000', ...files] }),
    'pods.log': ['sh', '-c', POD_LOGS_SCRIPT, 'sh', ...named('pod').map((pod) => `*_${pod}_*`)],
  };
}
