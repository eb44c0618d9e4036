// Runs the command holdfast of this checkout, or of an earlier commit.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type LocalRunOptions, runLocal } from '../harness/hosts/local.ts';

export const ROOT = fileURLToPath(new URL('..', import.meta.url));
export const KUBERNETES = 'v1.34.3';
export const RELEASE_FLAGS = ['--kubernetes', KUBERNETES];
const TIMEOUT_MS = 20 * 60_000;

export async function checkOut(commit: string, folder: string): Promise<void> {
  await runLocal(['git', 'clone', '--quiet', '--no-checkout', ROOT, folder]);
  await runLocal(['git', '-C', folder, 'checkout', '--quiet', commit]);
}

export async function holdfast(
  checkout: string,
  words: readonly string[],
  options: LocalRunOptions = {},
): Promise<string> {
  const argv = [process.execPath, join(checkout, 'bin/holdfast.mjs'), ...words];
  return (await runLocal(argv, { timeoutMs: TIMEOUT_MS, ...options })).stdout;
}
