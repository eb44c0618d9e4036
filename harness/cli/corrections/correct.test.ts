// A mistake on the command line gets a correction, which the program then accepts.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { beforeEach, expect, test, vi } from 'vitest';
import { makeProgram } from '../program.ts';
import { correctCommandLine } from './correct.ts';

const KUBECONFIG = `
clusters: [{ name: one, cluster: { server: 'https://127.0.0.1:1' } }]
users: [{ name: one, user: { token: unused } }]
contexts: [{ name: Admin@prod, context: { cluster: one, user: one } }]
`;

beforeEach(() => {
  const [before, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'holdfast-correct-'))];
  process.chdir(folder);
  writeFileSync('lab.yaml', 'extends: three-etcd\n');
  writeFileSync('kubeconfig', KUBECONFIG);
  writeFileSync('holdfast.yaml', 'clusters: { shop: { hosts: [{ name: cp-1, address: 127.0.0.1 }] } }\n');
  vi.stubEnv('KUBECONFIG', 'kubeconfig');
  vi.stubEnv('HOLDFAST_STATE_DIR', join(folder, 'state'));
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  return () => {
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    process.chdir(before);
    rmSync(folder, { recursive: true });
  };
});

async function commandOf(name: string): Promise<Command> {
  const program = await makeProgram(['node', 'holdfast', name]);
  const command = program.commands.find((one) => one.name() === name);
  if (!command) throw new Error(`no command ${name}`);
  return command;
}

async function hintFor(line: string): Promise<string | undefined> {
  const [name = '', ...words] = line.split(' ');
  const command = await commandOf(name);
  const thrown: unknown = await command.parseAsync(words, { from: 'user' }).then(
    () => expect.fail(`holdfast ${line} succeeded`),
    (error: unknown) => error,
  );
  return correctCommandLine(command, words, thrown);
}

/** Parses a command line, but does not run it. */
async function parseOnly(line: string): Promise<void> {
  const [, name = '', ...words] = line.split(' ');
  await (await commandOf(name)).action(() => undefined).parseAsync(words, { from: 'user' });
}

test.each([
  ['up x', 'holdfast up --topology x'],
  ['up --kubernetes latest latest', 'holdfast up --kubernetes latest --topology latest'],
  ['down prod', 'holdfast down --cluster prod'],
  ['down --force a b', 'holdfast down --force --cluster a && holdfast down --force --cluster b'],
  ['status prod --json', 'holdfast status --cluster prod --json'],
  ['trend nights', 'holdfast trend --reports nights'],
  ['run --context prod', 'holdfast attach --context prod && holdfast run --cluster prod'],
  [
    'run --kubeconfig k --context=Admin@prod soak',
    'holdfast attach --context Admin@prod --kubeconfig k && holdfast run --cluster admin-prod soak',
  ],
  ['run --kubeconfig k', 'holdfast attach --kubeconfig k --name mine && holdfast run --cluster mine'],
  ['run --context holdfast-single', 'holdfast run --cluster single'],
  ['down --context prod', 'holdfast down --cluster prod'],
  ['exec --topology ha/lab.yaml master1 -- ls -l', 'holdfast exec --cluster lab master1 -- ls -l'],
  ['up --cluster single', 'holdfast up --topology single'],
  ['attach --topology prod.yaml', 'holdfast attach prod.yaml'],
  ['attach prod.yaml --cluster shop', 'holdfast attach prod.yaml --name shop'],
  ['run --scenario soak', 'holdfast run soak'],
  ['run --accept', 'holdfast judge --accept'],
  ['run power-off --dry-run', 'holdfast run power-off-vip-holder --dry-run'],
  ['run lab.yaml --dry-run', 'holdfast run --topology lab.yaml --dry-run'],
  ['run three-etcd --dry-run', 'holdfast run --topology three-etcd --dry-run'],
  ['run --cluster three-etcd --dry-run', 'holdfast run --topology three-etcd --dry-run'],
  ['run shop --dry-run', 'holdfast run --cluster shop --dry-run'],
  ['lint --topology shop', 'holdfast lint --cluster shop'],
  ['lint Admin@prod', 'holdfast lint --context Admin@prod'],
  ['lint --cluster Admin@prod', 'holdfast lint --context Admin@prod'],
  ['lint --context single', 'holdfast lint --topology single'],
  ['watch --cluster single', 'holdfast up --topology single && holdfast watch --cluster single'],
  ['inject power-off-vip-holder --dry-run', 'holdfast run power-off-vip-holder --dry-run'],
])('holdfast %s → %s', async (typed, corrected) => {
  expect((await hintFor(typed))?.replace(/^.*?: /, '')).toBe(corrected);
  for (const line of corrected.split(' && ')) await parseOnly(line);
});

test.each(['run nonsense --dry-run', 'run --nonsense', 'run --context', 'doctor now', 'inject freeze'])(
  'holdfast %s gets no guess',
  async (typed) => expect(await hintFor(typed)).toBeUndefined(),
);

test('a correction quotes what the shell would split', async () => {
  const command = await commandOf('up');
  const words = ['my lab.yaml'];
  const thrown: unknown = await command.parseAsync(words, { from: 'user' }).catch((error: unknown) => error);
  expect(await correctCommandLine(command, words, thrown)).toContain("holdfast up --topology 'my lab.yaml'");
});
