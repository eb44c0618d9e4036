// The recorded snapshots of real clusters, in test/fixtures/snapshots.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';
import { isMapping } from '../../../../harness/config/yaml-documents.ts';
import type { HostFact } from '../../../../harness/domain/inspection.ts';
import type { SnapshotWithDesign } from '../../../../harness/domain/snapshot.ts';

function pathOf(name: string): string {
  return fileURLToPath(new URL(`../../../fixtures/snapshots/${name}.json.gz`, import.meta.url));
}

export function storedSnapshot(name: string): SnapshotWithDesign {
  return JSON.parse(gunzipSync(readFileSync(pathOf(name))).toString(), upgradeValue) as SnapshotWithDesign;
}

/** Adds the fields that older recordings have only as part of a text. */
function upgradeValue(key: string, value: unknown): unknown {
  if (key === 'health' && isMapping(value) && typeof value['broken'] === 'string') {
    if (value['broken'].endsWith('never started')) return { ...value, cause: 'never-started' };
    if (value['broken'].startsWith('is not healthy')) return { ...value, cause: 'reports-unhealthy' };
  }
  if (key === 'facts')
    return (value as readonly HostFact[]).map((fact) =>
      fact[0] === 'login' && fact.at(-1)?.endsWith('refuses the connection')
        ? [...fact, 'connection-refused']
        : fact,
    );
  if (key === 'tied')
    return (value as readonly { readonly where?: string }[]).map(({ where, ...workload }) => {
      const [kind, namespace] = where?.split(/[ /]/) ?? [];
      return { kind, namespace, ...workload };
    });
  return value;
}

/** Without the access to the hosts, which has paths of the machine that recorded it. */
export function storeSnapshot(name: string, snapshot: SnapshotWithDesign): void {
  const text = JSON.stringify(snapshot, (key, value: unknown) =>
    key === 'ssh' || key === 'power' ? undefined : value,
  );
  mkdirSync(dirname(pathOf(name)), { recursive: true });
  writeFileSync(pathOf(name), gzipSync(text, { level: 9 }));
}
