// Records at the end of a run what its lab could not give to the cluster since the build: downloads, and the capabilities of pods.
import { join } from 'node:path';
import type { Provider, Testbed } from '../../hosts/provider.ts';
import { describeDownloadProblems, readDownloads, saveDownloads } from '../../lab/gateway/record.ts';
import { GatewayEndedError, requireGateway } from '../../lab/gateway/start.ts';
import { readUntested } from '../../lab/provision/untested.ts';
import type { ExperimentFrame } from '../experiment.ts';

const READ_TIMEOUT_MS = 10_000;

function recordUntested({ journal, clock }: ExperimentFrame, text: string): void {
  journal.append({ type: 'note', atMs: clock.now(), text, isUntested: true });
}

export function registerDownloadRecord(
  frame: ExperimentFrame,
  { descriptor }: Testbed,
  provider: Provider,
): void {
  const { folder, atEnd, note } = frame;
  const { runId, topology } = descriptor;
  const earlier = readDownloads(runId).length;
  const work = async (): Promise<void> => {
    for (const text of describeDownloadProblems(readDownloads(runId).slice(earlier), topology.downloads))
      note(text);
    await saveDownloads(runId, join(folder.path, 'hosts'));
    // A lab without an installer has a gateway only from its first drill on.
    if (!topology.provision) return;
    await requireGateway(descriptor, provider).catch((thrown: unknown) => {
      if (!(thrown instanceof GatewayEndedError)) throw thrown;
      note(thrown.message);
      recordUntested(frame, `downloads during the run (${thrown.message})`);
    });
  };
  atEnd({ name: 'the record of downloads', work });
}

/** An application, or a pod of the key `files`, may ask for what the lab cannot give. */
export function registerUntestedRecord(frame: ExperimentFrame, lab: Testbed): void {
  const { cluster, userFiles, application, provision } = lab.descriptor.topology;
  if (!cluster.isLab || !(userFiles ?? application ?? provision)) return;
  const work = async (): Promise<void> => {
    const untested = await readUntested({ lab, signal: AbortSignal.timeout(READ_TIMEOUT_MS) }, []);
    for (const text of untested)
      if (!provision?.outcome?.untested.includes(text)) recordUntested(frame, text);
  };
  frame.atEnd({ name: 'what the lab could not give', work });
}
