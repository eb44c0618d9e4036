// Reads the keepalived.conf files of several hosts into the sections of a snapshot.
import type { Snapshot } from '../../domain/snapshot.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import { type KeepalivedConfSource, readKeepalivedConf } from './keepalived-conf.ts';

export interface KeepalivedConfFile extends KeepalivedConfSource {
  readonly text: string;
}

/** @throws UsageError "<file>:<line>: …" for a file that cannot be parsed */
export function readKeepalivedConfFiles(
  files: readonly KeepalivedConfFile[],
): Required<Pick<Snapshot, 'keepalivedFiles'>> & { readonly vrrp: readonly VrrpInstance[] } {
  const confs = files
    .flatMap((file) => splitConfByHost(file, files.length === 1))
    .map(({ text, ...source }) => ({ host: source.host, ...readKeepalivedConf(text, source) }));
  return {
    vrrp: confs.flatMap(({ instances }) => instances),
    keepalivedFiles: confs.map(({ host, places, findings }) => ({
      host,
      places: Object.fromEntries(places),
      remarks: findings,
    })),
  };
}

/**
 * Splits a file with "@ID" lines into one configuration per host. If the file's path names one of these hosts, only that host is returned.
 */
export function splitConfByHost(file: KeepalivedConfFile, isOnly: boolean): readonly KeepalivedConfFile[] {
  const named = [...file.text.matchAll(/^\s*@\^?(\S+)\s/gm)].map(([, id = '']) => id);
  const ids = [...new Set(named)];
  const own = file.configId ?? ids.find((id) => file.host.split(/[/.]/).includes(id));
  if (own !== undefined) return [{ ...file, configId: own }];
  if (ids.length === 0) return [file];
  // With only one ID, a second host is added, because "@^ID" lines apply to all other hosts.
  const hosts = ids.length === 1 ? [...ids, `not ${ids.join()}`] : ids;
  return hosts.map((id) => ({ ...file, configId: id, host: isOnly ? id : `${file.host} (${id})` }));
}
