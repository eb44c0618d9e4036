// The checks of `holdfast doctor` for the Node.js version, memory and disk space.
import { findEngine } from '../../lab/providers/engine/engine.ts';
import { readMachineFacts } from '../../lab/providers/engine/machine-facts.ts';
import type { RequirementStatus, RequirementState } from '../../lab/providers/engine/requirement-status.ts';
import { compareVersions } from '../../domain/versions.ts';
import { formatGib, LAB_MEMORY_BYTES } from '../../run/labs/capacity.ts';

const MIN_NODEJS_VERSION = '26';
const GIB = 1024 ** 3;
/** The free disk space that is needed for all images, their build stages, and the data of the hosts. */
const REQUIRED_DISK_BYTES = { enough: 15 * GIB, least: 5 * GIB };

export function checkNodejsVersion(version: string): RequirementStatus {
  const base = { requirement: 'Node.js', required: true } as const;
  if (compareVersions(version, MIN_NODEJS_VERSION) >= 0) return { ...base, state: 'ok', detail: version };
  return {
    ...base,
    state: 'missing',
    detail: `${version}: ${MIN_NODEJS_VERSION} or newer is required`,
    fix: `install Node.js ${MIN_NODEJS_VERSION} or newer`,
  };
}

export async function checkFreeMemoryAndDisk(): Promise<readonly RequirementStatus[]> {
  const machine = await readMachineFacts(await findEngine()).catch(() => undefined);
  return [
    checkFreeBytes('memory', 'available', machine?.availableBytes, LAB_MEMORY_BYTES),
    checkFreeBytes('disk', 'free for the Docker Engine', machine?.freeDiskBytes, REQUIRED_DISK_BYTES),
  ];
}

export function checkFreeBytes(
  requirement: string,
  where: string,
  bytes: number | undefined,
  limits: { readonly enough: number; readonly least: number },
): RequirementStatus {
  if (bytes === undefined) return { requirement, required: false, state: 'limited', detail: 'not checked' };
  const state: RequirementState =
    bytes >= limits.enough ? 'ok' : bytes >= limits.least ? 'limited' : 'missing';
  const detail = {
    ok: `${formatGib(bytes)} ${where}`,
    limited: `${formatGib(bytes)} ${where}: ${formatGib(limits.enough)} is recommended`,
    missing: `${formatGib(bytes)} ${where}: a new lab needs ${formatGib(limits.least)}`,
  }[state];
  // A shortage is not fatal, because an existing lab or existing images already occupy their share.
  return { requirement, required: false, state, detail };
}
