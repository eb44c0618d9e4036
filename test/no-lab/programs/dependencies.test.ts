// package.json and its lockfile declare what the compiled program contains. test/night/release/package.test.ts checks the licences in the package.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { compiled } from '../../../bin/compile.mjs';
import { licensesOf } from '../../../bin/licenses.mjs';
import { bundledPackages } from '../../support/bundled.ts';

const COMPILED = dirname(fileURLToPath(await compiled('cli')));
const { packages: LOCKED } = JSON.parse(
  readFileSync(new URL('../../../package-lock.json', import.meta.url), 'utf8'),
) as {
  readonly packages: Readonly<Record<string, { readonly dev?: true; readonly resolved?: string }>>;
};

test('npm audit --omit=dev sees every package that is bundled', () => {
  const bundled = bundledPackages(COMPILED);
  expect(bundled).toEqual(
    expect.arrayContaining(['node_modules/yaml', 'node_modules/@kubernetes/client-node']),
  );
  expect(bundled.filter((path) => LOCKED[path] === undefined || LOCKED[path].dev)).toEqual([]);
});

test('the lockfile has no download addresses, and does not install mermaid-cli', () => {
  expect(Object.values(LOCKED).flatMap(({ resolved }) => resolved ?? [])).toEqual([]);
  expect(Object.keys(LOCKED)).not.toContain('node_modules/@mermaid-js/mermaid-cli');
});

test('only the API groups that holdfast uses are bundled', () => {
  // The whole Kubernetes client has 14 MB: see harness/kube/api-groups.ts.
  const isLarge = (name: string): boolean =>
    name.endsWith('.js') && statSync(join(COMPILED, name)).size > 5e6;
  expect(readdirSync(COMPILED).filter(isLarge)).toEqual([]);
});

/** The licences of a build that contains one package. */
function licensesWith(about: object, files: Readonly<Record<string, string>> = {}): string {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-licenses-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = 'node_modules/outer/node_modules/@scope/inner';
  mkdirSync(join(root, folder), { recursive: true });
  const manifest = JSON.stringify({ name: '@scope/inner', version: '1.2.3', ...about });
  for (const [name, text] of Object.entries({ ...files, 'package.json': manifest }))
    writeFileSync(join(root, folder, name), text);
  const inputs = {
    [`${folder}/index.js`]: { bytesInOutput: 1 },
    'node_modules/unused/index.js': { bytesInOutput: 0 },
    'harness/index.ts': { bytesInOutput: 1 },
  };
  return licensesOf({ outputs: { 'index.js': { inputs } } }, root);
}

test('a bundled package comes with its licence and its notices', () => {
  expect(licensesWith({ license: 'Apache-2.0' }, { 'LICENSE.md': 'terms', NOTICE: 'credits' })).toContain(
    '===== @scope/inner@1.2.3 (Apache-2.0) =====\n\nterms\n\ncredits\n',
  );
});

test('a package without a licence file is bundled only if it declares MIT and its author', () => {
  expect(licensesWith({ license: 'MIT', author: { name: 'Ada' } })).toContain(
    'Copyright (c) Ada\n\nPermission is',
  );
  expect(() => licensesWith({ license: 'ISC', author: 'Ada' })).toThrow('@scope/inner cannot be bundled');
});
