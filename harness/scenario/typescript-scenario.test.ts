import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { checkTypeScriptScenario } from './typescript-scenario.ts';

const ROOT = join(import.meta.dirname, '../..');
const folder = mkdtempSync(join(tmpdir(), 'typescript-scenario-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Each problem as "line:column: text". */
async function problemsOf(source: string): Promise<readonly string[]> {
  const path = join(folder, 'own.scenario.ts');
  writeFileSync(path, source);
  const error = await checkTypeScriptScenario(path).then(
    () => undefined,
    (thrown: unknown) => thrown as Error & { exitCode: number },
  );
  if (!error) return [];
  expect(error.exitCode).toBe(3);
  const [head, ...lines] = error.message.split('\n');
  expect(head).toMatch(/^invalid scenario .*own\.scenario\.ts, \d+ problems?:$/);
  return lines.map((line) => line.replace(`${path}:`, ''));
}

test('the scenarios of holdfast and the example of holdfast init have no problems', async () => {
  const own = readdirSync(join(ROOT, 'scenarios')).filter((name) => name.endsWith('.scenario.ts'));
  expect(own.length).toBeGreaterThan(30);
  const paths = [...own.map((name) => `scenarios/${name}`), 'fixtures/init/isolated-master.scenario.ts'];
  await Promise.all(paths.map((path) => checkTypeScriptScenario(join(ROOT, path))));
});

test('a scenario may have its faults from another one', async () => {
  await expect(
    checkTypeScriptScenario(join(ROOT, 'test/night/bugs/plain-restore.scenario.ts')),
  ).resolves.toBeUndefined();
});

test('every misspelt name is reported with its place and the one that was meant', async () => {
  const source = `import { scenario } from 'holdfast';

interface Later { readonly ms: number }
const CUT = { fault: 'isolate-hots', target: 'vip-holder' } as const;

export default scenario({
  hypothesis: 'It holds.',
  faults: {
    hang: { fault: 'pause-process', target: 'vip-holder', params: { proces: 'etcd' } },
    cut: CUT,
    off: { fault: 'power-off', targets: 'all' },
  },
  cheks: [],
  checks: ['vip-held-onec'],
  limits: ['api outage soon'],
  async body({ inject, observe, steadyAgian }: any) {
    const hang = await inject('hangs');
    await observ(8_000 as Later['ms']);
    await hang.heel();
  },
});
`;
  expect(await problemsOf(source)).toEqual([
    '4:22: unknown fault "isolate-hots"; did you mean isolate-host?',
    '9:69: unknown parameter of pause-process "proces"; did you mean process?',
    '11:32: unknown key "targets"; did you mean target?',
    '13:3: unknown key "cheks"; did you mean checks?',
    '14:12: unknown check "vip-held-onec"; did you mean vip-held-once?',
    expect.stringMatching(/^15:12: invalid limit "api outage soon"; use "api-access outage 5s"/),
    '16:33: unknown method "steadyAgian"; did you mean steadyAgain?',
    '17:31: unknown fault of this scenario "hangs"; did you mean hang?',
    '18:11: unknown name "observ"; did you mean observe?',
    '19:16: unknown method "heel"; did you mean heal?',
  ]);
});

test('a body may take its whole stage', async () => {
  const body = (lines: string): string =>
    `import { scenario } from 'holdfast';\nexport default scenario({ hypothesis: 'It holds.', faults: { freeze: { fault: 'freeze', target: 'all' } }, body: async (stage) => {\n${lines}\n} });`;
  expect(await problemsOf(body("await stage.inject('freeze');"))).toEqual([]);
  expect(await problemsOf(body("await stage.inject('freez', 'all');\nawait stage.observ(1);"))).toEqual([
    '3:20: unknown fault of this scenario "freez"; did you mean freeze?',
    '4:13: unknown method "observ"; did you mean observe?',
  ]);
});

test('names that are made elsewhere are left to the program', async () => {
  const source = `import { scenario } from 'holdfast';
import { faults, more, common } from './common.ts';
declare const outside: string;
export default scenario({ ...common, faults: { ...faults, [more]: faults.one }, async body({ inject, ...stage }) {
  outer: for (const name of Object.keys(faults)) { if (typeof later === 'string') break outer; await inject(name); }
  await inject('one'); await stage.observe(5);
} });`;
  expect(await problemsOf(source)).toEqual([]);
});

test('a file that is no TypeScript is reported with its place', async () => {
  expect(await problemsOf('export default scenario({\n  body: )\n});\n')).toEqual(['2:9: Unexpected ")"']);
});
