// Keeps the remarks of the build in the lab, so that every later run on that lab reports them.
import { posix } from 'node:path';
import type { BuildRemark } from '../../../domain/build-remarks.ts';
import { type Testbed, testbedRecordsLocation } from '../../../hosts/provider.ts';
import { createSecretMasker } from '../../../util/secrets.ts';

/** The file has one remark on each line, because several steps append to it at the same time. */
const REMARKS_FILE = 'build-remarks.jsonl';

export async function recordRemarks(lab: Testbed, remarks: readonly BuildRemark[]): Promise<void> {
  if (remarks.length === 0) return;
  const { host, folder } = testbedRecordsLocation(lab);
  const stdin = remarks
    .map((one) => `${JSON.stringify({ ...one, text: createSecretMasker()(one.text) })}\n`)
    .join('');
  const script = 'mkdir -p "$1" && flock "$1" cat >> "$1/$2"';
  await host.run(['sh', '-c', script, 'sh', folder, REMARKS_FILE], { stdin });
}

export async function readRemarks(lab: Testbed): Promise<readonly BuildRemark[]> {
  const { host, folder } = testbedRecordsLocation(lab);
  const argv = ['sh', '-c', '[ ! -e "$1" ] || cat "$1"', 'sh', posix.join(folder, REMARKS_FILE)];
  const { stdout } = await host.run(argv, { timeoutMs: 10_000 });
  return [...new Set(stdout.split('\n'))].filter(Boolean).map((line) => JSON.parse(line) as BuildRemark);
}
