// Starts the clients of --load on the observer, where clients of the cluster would be.
import type { Testbed } from '../../hosts/provider.ts';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { uploadProgram } from '../upload-program.ts';
import type { LoadClientConfig, LoadReport } from './levels.ts';

const LOAD_CLIENTS_URL = new URL('./clients/main.ts', import.meta.url);

export interface RunningLoadClients {
  /** Resolves with the reason when the clients end by themselves. */
  readonly ended: Promise<string>;
  /** Stops the load clients. The call is idempotent. */
  stop(): Promise<void>;
}

export async function startLoadClients(
  { observer, places }: Pick<Testbed, 'observer' | 'places'>,
  config: LoadClientConfig,
  onReport: (report: LoadReport) => void,
): Promise<RunningLoadClients> {
  const path = await uploadProgram(
    observer,
    'load.mjs',
    await bundleProgram(LOAD_CLIENTS_URL),
    places?.programs,
  );
  const stream = await observer.stream(['node', path]);
  stream.write(`${JSON.stringify(config)}\n`);
  const read = async (): Promise<string> => {
    for await (const line of stream.lines) {
      if (line.startsWith('{')) onReport(JSON.parse(line) as LoadReport);
    }
    const { reason, exitCode, stderr } = await stream.done;
    return `${reason ?? `exit code ${exitCode ?? 'unknown'}`} ${stderr.trim().slice(-500)}`.trim();
  };
  const ended = read();
  ended.catch(() => undefined);
  return {
    ended,
    stop: async () => {
      await stream.close();
      await ended.catch(() => undefined);
    },
  };
}
