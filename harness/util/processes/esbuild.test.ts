import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bundleWithEsbuild } from './esbuild.ts';

const PROGRAM = fileURLToPath(new URL('../text.ts', import.meta.url));

async function bundled(): Promise<string | undefined> {
  const [file] = await bundleWithEsbuild({ entryPoints: [PROGRAM], platform: 'node' });
  return file?.text;
}

/** Child processes of this one, by their command lines. */
function children(): readonly { readonly pid: number; readonly command: string }[] {
  return readdirSync('/proc').flatMap((name) => {
    try {
      const stat = readFileSync(`/proc/${name}/stat`, 'utf8');
      const parent = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]);
      if (parent !== process.pid) return [];
      return [{ pid: Number(name), command: readFileSync(`/proc/${name}/cmdline`, 'utf8') }];
    } catch {
      return [];
    }
  });
}

test('bundles again after Ctrl-C has ended the process of esbuild', async () => {
  const first = await bundled();
  const own = children().filter(({ command }) => command.includes('--service='));
  expect(own.length).toBeGreaterThan(0);
  for (const { pid } of own) process.kill(pid, 'SIGINT');
  await expect.poll(() => children().some(({ pid }) => pid === own[0]?.pid)).toBe(false);
  expect(await bundled()).toBe(first);
});
