// Determines the location that lint prints for a finding about keepalived.
import { keepalivedConfPath } from '../../domain/facts.ts';
import type { Snapshot } from '../../domain/snapshot.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';

/** Returns the location of a VRRP instance, or of a script that the instance tracks. */
export type VrrpLocator = (instance: VrrpInstance, script?: TrackScript) => string;

/** On a running cluster, a location has no line number, because included files shift the lines. */
export function createVrrpLocator({ keepalivedFiles = [], design, access }: Snapshot): VrrpLocator {
  if (access && design) return ({ host }) => `${host}:${keepalivedConfPath(design)}`;
  return ({ host, name }, script) =>
    keepalivedFiles.find((file) => file.host === host)?.places[
      script ? `vrrp_script ${script.name}` : `vrrp_instance ${name}`
    ] ?? host;
}
