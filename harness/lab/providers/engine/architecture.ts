// The CPU architecture of labs, which is that of the Docker Engine.
import type Docker from 'dockerode';
import { findEngine } from './engine.ts';

export type Architecture = 'amd64' | 'arm64';

const ARCHITECTURE_BY_NAME: Readonly<Record<string, Architecture>> = {
  amd64: 'amd64',
  x64: 'amd64',
  x86_64: 'amd64',
  arm64: 'arm64',
  aarch64: 'arm64',
};

/**
 * @param name as Docker, Node.js or uname writes it
 * @returns undefined for an architecture without labs, which the check of the requirements refuses
 */
export function architectureNamed(name: string): Architecture | undefined {
  return ARCHITECTURE_BY_NAME[name];
}

export const LOCAL_ARCHITECTURE = architectureNamed(process.arch) ?? 'amd64';

/** If no engine runs, holdfast would start one on this machine. */
export async function engineArchitecture(docker?: Docker): Promise<Architecture> {
  const version = await (docker ?? (await findEngine()))?.version();
  return architectureNamed(version?.Arch ?? '') ?? LOCAL_ARCHITECTURE;
}

const ELF_MAGIC = '7f454c46';
const ARCHITECTURE_BY_ELF_MACHINE: Readonly<Record<number, Architecture>> = { 0x3e: 'amd64', 0xb7: 'arm64' };

/** @param start at least the first 20 bytes of a file */
export function programArchitecture(start: Buffer): Architecture | undefined {
  return start.toString('hex', 0, 4) === ELF_MAGIC ? ARCHITECTURE_BY_ELF_MACHINE[start[18] ?? 0] : undefined;
}
