// The recorder process. It measures one cluster for a whole run, so it outlives the scenario processes. If a scenario process dies, the
// rest of its window is still recorded.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { providerDefinition } from '../../lab/providers/providers.ts';
import { type Journal, openJournal } from '../../record/journal.ts';
import { createRunClock } from '../../util/clock.ts';
import { EnvironmentError, explainError, FullDiskError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';
import { ClusterRecorder } from './cluster-recorder.ts';
import type { RecorderResponse, RecorderProcessConfig, RecorderRequest } from './connection.ts';

/** How long the recorder waits for the last scenario to disconnect. This is longer than a scenario needs to heal its faults. */
const LAST_SCENARIO_TIMEOUT_MS = 2 * 60_000;

async function main(): Promise<void> {
  // The run decides when this process ends, also after Ctrl-C.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => undefined);
  if (!process.connected) return;
  const ended = once(process, 'disconnect');
  // If the run never gets a cluster, it disconnects without sending a configuration.
  const [order] = (await Promise.race([once(process, 'message'), ended])) as [RecorderProcessConfig?];
  if (!order) return;
  const recorder = await createClusterRecorder(order);

  // Requests are handled one after another, because a scenario may die before its window has finished opening.
  let work: Promise<unknown> = Promise.resolve();
  const perform = (request: RecorderRequest): Promise<RecorderResponse> => {
    const answer = work.then(() => handleRecorderRequest(recorder, request));
    work = answer;
    return answer;
  };
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-recorder-'));
  const socket = join(folder, 'socket');
  const server = createServer((connection) => serveScenarioConnection(connection, perform)).listen(socket);
  await once(server, 'listening');
  process.send?.(socket);
  await ended;
  // If the run was killed, its scenario process is still healing faults, so wait until it disconnects.
  const left = new Promise((resolve) => server.close(resolve));
  await withTimeout('the last scenario', LAST_SCENARIO_TIMEOUT_MS, left).catch(() => undefined);
  rmSync(folder, { recursive: true, force: true });
  await perform({ close: {} });
  // The probers exit when their connection to this process closes.
  process.exit(0);
}

async function createClusterRecorder({
  descriptor,
  journal,
  clock,
  ...settings
}: RecorderProcessConfig): Promise<ClusterRecorder> {
  const provider = await providerDefinition(descriptor.provider).open();
  return new ClusterRecorder({
    testbed: await provider.attach(descriptor),
    journal: ignoringFullDisk(openJournal(journal, descriptor.topology)),
    clock: createRunClock(clock),
    ...settings,
  });
}

/** The run reports a full disk. If the disk gets room again, the judge finds that samples are missing. */
function ignoringFullDisk(journal: Journal): Journal {
  return {
    ...journal,
    append(event) {
      try {
        journal.append(event);
      } catch (thrown) {
        if (!(thrown instanceof FullDiskError)) throw thrown;
      }
    },
  };
}

async function handleRecorderRequest(
  recorder: ClusterRecorder,
  request: RecorderRequest,
): Promise<RecorderResponse> {
  try {
    if ('open' in request) {
      await recorder.open(request.open);
    } else if ('prepare' in request) {
      recorder.prepare(request.prepare);
    } else {
      await recorder.close(request.close.healedMs, request.close.next);
      if (request.close.next) recorder.prepare(request.close.next);
    }
    return {};
  } catch (thrown) {
    return { error: { message: explainError(thrown), isEnvironment: thrown instanceof EnvironmentError } };
  }
}

/** Answers the requests of one scenario. When the connection closes, the window is closed too, in case the scenario has died. */
function serveScenarioConnection(
  connection: Socket,
  perform: (request: RecorderRequest) => Promise<RecorderResponse>,
): void {
  connection.on('error', () => undefined);
  createInterface({ input: connection })
    .on('line', (line) => {
      void perform(JSON.parse(line) as RecorderRequest).then((answer) => {
        if (connection.writable) connection.write(`${JSON.stringify(answer)}\n`);
      });
    })
    .on('close', () => void perform({ close: {} }));
}

await main();
