// What users wrote for an earlier release still compiles. test/fixtures/released has the scenarios of each release, and a use of each member.
import { execFile } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';

const CHECKOUT = join(import.meta.dirname, '../../..');
const RELEASED = join(CHECKOUT, 'test/fixtures/released');
const TSC = join(CHECKOUT, 'node_modules/@typescript/native/bin/tsc');
const project = mkdtempSync(join(tmpdir(), 'holdfast-released-'));
afterAll(() => rmSync(project, { recursive: true }));

/** The keys of YAML files are a second signature of each function, beside the one that the releases had. */
const YAML_KEYS = `import { inject, run } from 'holdfast';
await run({ for: '2m', limits: { 'shop outage': '5s' }, probes: { shop: { url: 'tcp://shop:80', every: '1s' } } });
await inject({ fault: 'freeze', target: 'cp-1', for: '5s' });
// @ts-expect-error -- a duration needs its unit
await run({ for: 30 });
`;

/** @returns the errors */
function tsc(...args: readonly string[]): Promise<string> {
  return new Promise((resolve) =>
    execFile(process.execPath, [TSC, ...args], { cwd: project }, (error, stdout) =>
      resolve(error ? stdout || error.message : ''),
    ),
  );
}

/** The types and package.json of the npm package, with the packages that they need. */
async function installTypes(): Promise<void> {
  const installed = join(project, 'node_modules/holdfast');
  mkdirSync(installed, { recursive: true });
  cpSync(join(CHECKOUT, 'package.json'), join(installed, 'package.json'));
  symlinkSync(join(CHECKOUT, 'node_modules'), join(installed, 'node_modules'));
  symlinkSync(join(CHECKOUT, 'node_modules/@types'), join(project, 'node_modules/@types'));
  const outDir = join(installed, 'dist/types');
  expect(await tsc('--project', join(CHECKOUT, 'tsconfig.types.json'), '--noCheck', '--outDir', outDir)).toBe(
    '',
  );
}

/** Lines of members.ts mean nothing by their number. */
function withSourceLines(errors: string): string {
  return errors.replaceAll(/^(\S+)\((\d+),\d+\): .*/gm, (error, file: string, line: string) => {
    return `${readFileSync(join(project, file), 'utf8').split('\n')[Number(line) - 1] ?? ''}\n  ${error}`;
  });
}

test('the scenarios of each release, and a use of each of its members, compile against the package', async () => {
  await installTypes();
  cpSync(RELEASED, project, { recursive: true });
  const releases = readdirSync(RELEASED);
  expect(releases).toEqual(expect.arrayContaining(['9dfe5763', '6468805d', 'bbba80b7']));
  for (const release of releases) {
    // holdfast's own scenarios import the package by this path.
    mkdirSync(join(project, release, 'harness'));
    writeFileSync(join(project, release, 'harness/index.ts'), "export * from 'holdfast';\n");
  }
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(project, 'yaml-keys.ts'), YAML_KEYS);
  const config = {
    extends: join(CHECKOUT, 'tsconfig.json'),
    include: [...releases, 'yaml-keys.ts'],
    exclude: [],
  };
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify(config));
  expect(withSourceLines(await tsc('--project', '.'))).toBe('');
});
