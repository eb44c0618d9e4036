// Files in a lab that any process can read, such as the marker that cluster creation has finished.
import { posix } from 'node:path';
import { type Testbed, testbedRecordsLocation } from '../../hosts/provider.ts';

const CREATION_MARKER_FILE = 'cluster.json';

export async function writeLabRecord(lab: Testbed, file: string, content: object): Promise<void> {
  const { host, folder } = testbedRecordsLocation(lab);
  await host.upload(posix.join(folder, file), `${JSON.stringify(content)}\n`);
}

/** Returns undefined if the lab has no such file. */
export async function readLabRecord<T>(lab: Testbed, file: string): Promise<T | undefined> {
  const { host, folder } = testbedRecordsLocation(lab);
  const script = `cat ${posix.join(folder, file)} 2>/dev/null || true`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
  return stdout.trim() === '' ? undefined : (JSON.parse(stdout) as T);
}

export function writeCreationMarker(lab: Testbed, profile: string): Promise<void> {
  return writeLabRecord(lab, CREATION_MARKER_FILE, { profile, createdAt: new Date().toISOString() });
}

/** Removes the marker. Call this when the cluster no longer matches the profile that the marker names. */
export async function removeCreationMarker(lab: Testbed): Promise<void> {
  const { host, folder } = testbedRecordsLocation(lab);
  await host.run(['rm', '-f', posix.join(folder, CREATION_MARKER_FILE)]);
}

/** Returns the name of the cluster's profile, or undefined if the creation of the cluster did not finish. */
export async function readCreationMarker(lab: Testbed): Promise<string | undefined> {
  const marker = await readLabRecord<{ readonly profile?: unknown }>(lab, CREATION_MARKER_FILE);
  return typeof marker?.profile === 'string' ? marker.profile : undefined;
}
