// Where findings about keepalived are located.
import { keepalivedConf } from '../../domain/facts.ts';
import type { Snapshot } from '../../domain/snapshot.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';

/** The place of an instance, or of a script that it tracks. */
export type PlaceOf = (instance: VrrpInstance, script?: TrackScript) => string;

/** On a running cluster, the places are files without lines, because included files shift them. */
export function placesIn({ keepalivedFiles = [], design, access }: Snapshot): PlaceOf {
  if (access && design) return ({ host }) => `${host}:${keepalivedConf(design)}`;
  return ({ host, name }, script) =>
    keepalivedFiles.find((file) => file.host === host)?.places[
      script ? `vrrp_script ${script.name}` : `vrrp_instance ${name}`
    ] ?? host;
}
