// The recorded snapshots of real clusters, in test/fixtures/snapshots.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { SnapshotWithDesign } from '../../harness/domain/snapshot.ts';

function pathOf(name: string): string {
  return fileURLToPath(new URL(`../fixtures/snapshots/${name}.json.gz`, import.meta.url));
}

export function storedSnapshot(name: string): SnapshotWithDesign {
  return JSON.parse(gunzipSync(readFileSync(pathOf(name))).toString()) as SnapshotWithDesign;
}

/** Without the access to the hosts, which has paths of the machine that recorded it. */
export function storeSnapshot(name: string, snapshot: SnapshotWithDesign): void {
  const text = JSON.stringify(snapshot, (key, value: unknown) =>
    key === 'ssh' || key === 'power' ? undefined : value,
  );
  mkdirSync(dirname(pathOf(name)), { recursive: true });
  writeFileSync(pathOf(name), gzipSync(text, { level: 9 }));
}
