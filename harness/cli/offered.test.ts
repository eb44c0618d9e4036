// Everything that a release offered keeps working: test/fixtures/offered.json lists the names, and only grows.
import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FAULTS } from '../faults/index.ts';
import * as library from '../index.ts';
import * as internal from '../internal.ts';
import { profileByName } from '../lab/images/profiles/index.ts';
import { resolveFormerName } from '../domain/former-names.ts';
import { readCatalogue } from './commands/list.ts';
import { makeProgram } from './program.ts';
import { comparisonWithLegacyKeys, runPreviewWithLegacyKeys } from './terminal/former-keys.ts';

const offered = JSON.parse(
  readFileSync(new URL('../../test/fixtures/offered.json', import.meta.url), 'utf8'),
) as {
  readonly flags: Readonly<Record<string, readonly string[]>>;
  readonly names: Readonly<Record<string, readonly string[]>>;
  /** The values of each parameter of each fault; none if it takes any text or number. */
  readonly parameters: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
  readonly exports: readonly string[];
};

/** Consent has no variable. Those of --kubernetes and --mirror are tested where they are read. */
const WITHOUT_VARIABLE = ['--yes-break', '--yes', '--kubernetes', '--mirror'];

/** @param name "run" or "images build" */
async function commandNamed(name: string): Promise<Command | undefined> {
  const words = name.split(' ');
  let command: Command | undefined = await makeProgram(['node', 'holdfast', ...words]);
  for (const word of words) command = command?.commands.find((one) => one.name() === word);
  return command;
}

test.each(Object.entries(offered.flags))('holdfast %s has all its flags', async (name, flags) => {
  const command = await commandNamed(name);
  expect(command?.options.map(({ long }) => long)).toEqual(expect.arrayContaining([...flags]));
});

test.each(Object.entries(offered.flags))('variables set the flags of holdfast %s', async (name, flags) => {
  const hidden = ['--run', '--opened', ...(name.startsWith('bundle') ? ['--profile'] : [])];
  const variables = flags
    // Hidden flags never had one, such as the former name of --cluster.
    .filter((flag) => !WITHOUT_VARIABLE.includes(flag) && !hidden.includes(flag))
    .map((flag) => `HOLDFAST_${flag.slice(2).toUpperCase().replaceAll('-', '_')}`);
  for (const variable of variables) vi.stubEnv(variable, '1');
  onTestFinished(() => void vi.unstubAllEnvs());
  const command = await commandNamed(name);
  expect(command?.options.map(({ envVar }) => envVar)).toEqual(expect.arrayContaining(variables));
});

test.each(Object.entries(offered.parameters))('%s has all its parameters', (name, parameters) => {
  const fault = FAULTS.find((one) => one.name === name);
  const known: Readonly<Record<string, { readonly values?: readonly string[] }>> = fault?.parameters ?? {};
  for (const [parameter, values] of Object.entries(parameters)) {
    expect(known[parameter]?.values ?? []).toEqual(expect.arrayContaining([...values]));
    expect(Object.keys(known)).toContain(parameter);
  }
});

test('holdfast list has all names, or those that replaced them', async () => {
  const catalogue = await readCatalogue();
  for (const [kind, names] of Object.entries(offered.names)) {
    expect(catalogue[kind]?.map(({ name }) => name)).toEqual(
      expect.arrayContaining(names.map(resolveFormerName)),
    );
  }
});

test('scenario files can import all names', () => {
  expect(Object.keys(library)).toEqual(expect.arrayContaining([...offered.exports]));
});

test('every export is either supported or marked as internal', () => {
  const functions =
    'create destroy heal inject leaderTakeoverMs lintWithout merge nodeGraceMs preview run scenario';
  expect(
    Object.keys(library)
      .filter((name) => !(name in internal))
      .sort(),
  ).toEqual(`${functions} startLab tryChange watch`.split(' '));
  const source = readFileSync(new URL('../internal.ts', import.meta.url), 'utf8');
  expect(source).not.toMatch(/(?<!@internal \*\/)\nexport/);
});

test('JSON has the former keys beside the new ones', () => {
  expect(comparisonWithLegacyKeys({ runs: ['a', 'b'] })).toEqual({ runs: ['a', 'b'], one: 'a', other: 'b' });
  const preview = { needsConsent: true, roles: 'known', scenarios: [] };
  expect(runPreviewWithLegacyKeys(preview)).toEqual({ ...preview, somebodys: true, asked: 'known' });
});

test('a release is also a profile', () => {
  expect(profileByName('v1.20.2').kubernetesVersion).toBe('v1.20.2');
});

test('a scenario may name its faults when it injects them', async () => {
  const injected: string[] = [];
  const definition = library.scenario({
    hypothesis: 'It holds.',
    checks: [],
    besides: ['nothing else'],
    body: async ({ inject, vipHolder }) => {
      await inject('isolate-host', await vipHolder());
    },
  });
  expect(definition.faultless).toBe(false);
  await definition.body({
    hosts: () => Promise.resolve(['cp-1']),
    inject: (name: string) => injected.push(name),
  } as never);
  expect(definition.faults[injected[0] ?? '']).toEqual({
    fault: 'isolate-host',
    target: ['cp-1'],
    params: {},
  });
});
