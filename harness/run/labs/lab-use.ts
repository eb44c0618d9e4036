// Records in a lab how it was last used, so that a later command can continue on it.
import { resolve } from 'node:path';
import { isTopologyPath } from '../../config/read-topology.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { readLabRecord, writeLabRecord } from '../../lab/build/marker.ts';

const LAB_USE_FILE = 'use.json';

interface LabUse {
  /** The absolute path of the topology. */
  readonly topology?: string;
  /** A run has kept the lab only because its application failed to install. The run that gets further removes it. */
  readonly isTemporary?: boolean;
}

export async function readLabUse(lab: Testbed): Promise<LabUse> {
  return (await readLabRecord<LabUse>(lab, LAB_USE_FILE)) ?? {};
}

/** @param topology the value of --topology; a built-in topology needs no record */
export async function recordLabUse(lab: Testbed, topology = '', isTemporary = false): Promise<void> {
  if (isTopologyPath(topology))
    await writeLabRecord(lab, LAB_USE_FILE, { topology: resolve(topology), isTemporary });
}

export function keptLabNote(kubeconfig: string): string {
  return `the lab keeps running: the same command continues on it, and holdfast down removes it; its kubeconfig is ${kubeconfig}`;
}
