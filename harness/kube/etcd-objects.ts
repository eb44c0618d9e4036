// Reads objects from etcd itself. An apiserver answers lists from its cache, which outlives a restore that did not bump the revision.
import { hostsWithRole } from '../domain/description.ts';
import type { Testbed } from '../hosts/provider.ts';
import { HoldfastError } from '../util/errors.ts';
import { queryEtcdGateway } from './etcd.ts';

export interface StoredObject {
  readonly name: string;
  readonly revision: number;
  /** The object as the apiserver has encoded it, one character for each byte. */
  readonly encoded: string;
}

/** Whether the apiserver has encrypted this value of etcd. */
export function isEncrypted(encoded: string): boolean {
  return encoded.startsWith('k8s:enc:');
}

interface Range {
  readonly kvs: readonly { readonly key: string; readonly value?: string; readonly mod_revision: string }[];
}

/**
 * Reads from the first member that has a quorum.
 * @param preferred the host to ask first, which matters if the cluster is split
 * @throws HoldfastError if no member answers
 */
export async function readStoredConfigMaps(
  testbed: Testbed,
  namespace: string,
  preferred?: string,
): Promise<{ readonly host: string; readonly objects: readonly StoredObject[] }> {
  const folder = `/registry/configmaps/${namespace}`;
  // "0" follows "/" in ASCII, so the range has exactly the keys in the folder.
  const range = JSON.stringify({ key: btoa(`${folder}/`), range_end: btoa(`${folder}0`) });
  const hosts = hostsWithRole(testbed.descriptor.topology, 'etcd').map(({ name }) => name);
  const problems: string[] = [];
  for (const host of new Set([...hosts.filter((one) => one === preferred), ...hosts])) {
    const { kvs = [], message } = await queryEtcdGateway<Range>(testbed, host, 'kv/range', range);
    if (message !== undefined) {
      problems.push(`${host}: ${message}`);
      continue;
    }
    const objects = kvs.map(({ key, value = '', mod_revision: revision }) => ({
      name: atob(key).slice(folder.length + 1),
      revision: Number(revision),
      encoded: atob(value),
    }));
    return { host, objects };
  }
  throw new HoldfastError(`no etcd member answers: ${problems.join('; ')}`);
}
