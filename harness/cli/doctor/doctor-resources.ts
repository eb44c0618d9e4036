// The checks of `holdfast doctor` for the Node.js version, memory and disk space.
import { statfs } from 'node:fs/promises';
import { freemem } from 'node:os';
import { findEngine } from '../../lab/providers/engine/engine.ts';
import type { Finding, FindingState } from '../../lab/providers/engine/finding.ts';
import { compareVersions } from '../../domain/versions.ts';
import { gib, LAB_MEMORY_BYTES } from '../../run/labs/capacity.ts';

const NODE_VERSION_MIN = '20.19';
const GIB = 1024 ** 3;
/** The free disk space that is needed for all images, their build stages, and the data of the hosts. */
const DISK_BYTES = { enough: 15 * GIB, least: 5 * GIB };

export function nodeFinding(version: string): Finding {
  const base = { requirement: 'Node.js', required: true } as const;
  if (compareVersions(version, NODE_VERSION_MIN) >= 0) return { ...base, state: 'ok', detail: version };
  return {
    ...base,
    state: 'missing',
    detail: `${version}: ${NODE_VERSION_MIN} or newer is required`,
    fix: `install Node.js ${NODE_VERSION_MIN} or newer`,
  };
}

export function memoryFinding(): Finding {
  return amountFinding('memory', 'available', freemem(), LAB_MEMORY_BYTES);
}

export async function diskFinding(): Promise<Finding> {
  const docker = await findEngine();
  const info = (await docker?.info()) as { readonly DockerRootDir?: string } | undefined;
  const folder = info?.DockerRootDir ?? '/var/lib';
  try {
    const { bavail, bsize } = await statfs(folder);
    return amountFinding('disk', `free at ${folder}`, bavail * bsize, DISK_BYTES);
  } catch {
    return {
      requirement: 'disk',
      required: false,
      state: 'limited',
      detail: `free space is unknown: this user cannot read ${folder}`,
    };
  }
}

export function amountFinding(
  requirement: string,
  where: string,
  bytes: number,
  limits: { readonly enough: number; readonly least: number },
): Finding {
  const state: FindingState = bytes >= limits.enough ? 'ok' : bytes >= limits.least ? 'limited' : 'missing';
  const detail = {
    ok: `${gib(bytes)} ${where}`,
    limited: `${gib(bytes)} ${where}: ${gib(limits.enough)} is recommended`,
    missing: `${gib(bytes)} ${where}: a new lab needs ${gib(limits.least)}`,
  }[state];
  // A shortage is not fatal, because an existing lab or existing images already occupy their share.
  return { requirement, required: false, state, detail };
}
