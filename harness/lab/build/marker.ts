// A marker file in the lab that records that cluster creation has finished, so that any process can check it.
import { posix } from 'node:path';
import { type Testbed, testbedRecordsLocation } from '../../hosts/provider.ts';

const CREATION_MARKER_FILE = 'cluster.json';

export async function writeCreationMarker(lab: Testbed, profile: string): Promise<void> {
  const { host, folder } = testbedRecordsLocation(lab);
  const text = JSON.stringify({ profile, createdAt: new Date().toISOString() });
  await host.upload(posix.join(folder, CREATION_MARKER_FILE), `${text}\n`);
}

/** Removes the marker. Call this when the cluster no longer matches the profile that the marker names. */
export async function removeCreationMarker(lab: Testbed): Promise<void> {
  const { host, folder } = testbedRecordsLocation(lab);
  await host.run(['rm', '-f', posix.join(folder, CREATION_MARKER_FILE)]);
}

/** Returns the name of the cluster's profile, or undefined if the creation of the cluster did not finish. */
export async function readCreationMarker(lab: Testbed): Promise<string | undefined> {
  const { host, folder } = testbedRecordsLocation(lab);
  const script = `cat ${posix.join(folder, CREATION_MARKER_FILE)} 2>/dev/null || true`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
  if (stdout.trim() === '') return undefined;
  const marker = JSON.parse(stdout) as { readonly profile?: unknown };
  return typeof marker.profile === 'string' ? marker.profile : undefined;
}
