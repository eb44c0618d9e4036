// What a fresh clone goes through before holdfast can be loaded, in a copy with one package and no registry.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

const BIN = fileURLToPath(new URL('../../../bin', import.meta.url));
const LIMIT = { timeout: 120_000 };
const INSTALLING = 'holdfast: installing npm packages (npm ci)';
const exit = (code: number): readonly string[] => ['sh', '-c', `exit ${code}`];

/** A checkout whose only package is a folder of its own, so that npm ci needs no network. */
function freshClone(node = '>=26'): string {
  const root = mkdtempSync(join(tmpdir(), 'clone-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  cpSync(BIN, join(root, 'bin'), { recursive: true });
  mkdirSync(join(root, 'local'));
  const write = (file: string, content: unknown): void =>
    writeFileSync(join(root, file), JSON.stringify(content));
  const dependencies = { local: 'file:local' };
  const manifest = { name: 'clone', version: '1.0.0', dependencies };
  write('local/package.json', { name: 'local', version: '1.0.0' });
  write('package.json', { ...manifest, engines: { node } });
  write('package-lock.json', {
    ...manifest,
    lockfileVersion: 3,
    requires: true,
    packages: {
      '': { ...manifest, engines: { node } },
      local: { version: '1.0.0' },
      'node_modules/local': { resolved: 'local', link: true },
    },
  });
  writeFileSync(
    join(root, 'wait.mjs'),
    `import { writeFileSync } from 'node:fs';
     process.on('SIGTERM', () => { writeFileSync('told', ''); process.exit(); });
     setInterval(() => {}, 1000);
     writeFileSync('waiting', '');`,
  );
  return root;
}

interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

function start(
  root: string,
  argv: readonly string[],
  env: NodeJS.ProcessEnv = {},
): { readonly child: ChildProcess; readonly ended: Promise<Ended> } {
  const child = spawn(process.execPath, [join(root, 'bin', 'npm.mjs'), ...argv], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...env },
  });
  const closed = new Promise<number | null>((resolve) => child.once('close', resolve));
  const ended = Promise.all([closed, text(child.stdout), text(child.stderr)]).then(
    ([code, out, err]): Ended => ({ code, out, err }),
  );
  return { child, ended };
}

describe('a fresh clone', () => {
  it('installs its packages once, then runs the program and exits as it does', LIMIT, async () => {
    const root = freshClone();
    const first = await start(root, exit(7), { NODE_ENV: 'production' }).ended;
    expect(first.code).toBe(7);
    expect(first.err).toContain(INSTALLING);
    expect(existsSync(join(root, 'node_modules', 'local'))).toBe(true);
    const second = await start(root, exit(0)).ended;
    expect(second.code).toBe(0);
    expect(second.err).not.toContain(INSTALLING);
  });

  it('installs its packages for npm pack, also in a dry run', LIMIT, async () => {
    const root = freshClone();
    const { scripts } = JSON.parse(readFileSync(join(BIN, '../package.json'), 'utf8')) as {
      scripts: { prepack: string };
    };
    expect(scripts.prepack).toMatch(/^node bin\/npm\.mjs /);
    expect((await start(root, exit(0), { npm_config_dry_run: 'true' }).ended).code).toBe(0);
    expect(existsSync(join(root, 'node_modules', 'local'))).toBe(true);
  });

  it('installs once for two that start together, and leaves no lock', LIMIT, async () => {
    const root = freshClone();
    const both = await Promise.all([start(root, exit(1)).ended, start(root, exit(2)).ended]);
    expect(both.map(({ code }) => code)).toEqual([1, 2]);
    expect(both.filter(({ err }) => err.includes(INSTALLING))).toHaveLength(1);
    expect(existsSync(join(root, '.npm-ci.lock'))).toBe(false);
  });

  it('takes over the lock of a process that died', LIMIT, async () => {
    const root = freshClone();
    const dead = spawn('true');
    await new Promise((resolve) => dead.once('close', resolve));
    writeFileSync(join(root, '.npm-ci.lock'), String(dead.pid));
    expect((await start(root, exit(0)).ended).code).toBe(0);
  });

  it('installs anew when half of an installation is missing', LIMIT, async () => {
    const root = freshClone();
    await start(root, exit(0)).ended;
    rmSync(join(root, 'node_modules', '.package-lock.json'));
    expect((await start(root, exit(0)).ended).err).toContain(INSTALLING);
  });

  it('says with exit code 4 why packages could not be installed', LIMIT, async () => {
    const root = freshClone();
    writeFileSync(join(root, 'package-lock.json'), '{"lockfileVersion":3,"packages":{"node_modules/a":{}}}');
    const { code, err } = await start(root, exit(0)).ended;
    expect(code).toBe(4);
    expect(err).toMatch(/npm ci failed \(1\) in .*\n→ run npm ci there/);
    expect(existsSync(join(root, '.npm-ci.lock'))).toBe(false);
  });

  it('can be interrupted while it installs packages, and leaves no lock', LIMIT, async () => {
    const root = freshClone();
    const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as object;
    const scripts = { postinstall: 'node wait.mjs' };
    writeFileSync(join(root, 'package.json'), JSON.stringify({ ...manifest, scripts }));
    const { child, ended } = start(root, exit(0));
    await vi.waitFor(() => expect(existsSync(join(root, 'waiting'))).toBe(true), { timeout: 60_000 });
    child.kill('SIGTERM');
    const { code, err } = await ended;
    expect(code).toBe(143);
    expect(err).toContain('interrupted while installing npm packages');
    expect(existsSync(join(root, '.npm-ci.lock'))).toBe(false);
  });

  it('can be interrupted while it downloads packages, although npm then exits with 1', LIMIT, async () => {
    const root = freshClone();
    const registry = createServer().listen(0, '127.0.0.1');
    onTestFinished(() => void registry.close());
    await once(registry, 'listening');
    const resolved = `http://127.0.0.1:${(registry.address() as AddressInfo).port}/far.tgz`;
    const manifest = { engines: { node: '>=26' }, dependencies: { far: resolved } };
    const packages = { '': manifest, 'node_modules/far': { version: '1.0.0', resolved } };
    writeFileSync(join(root, 'package.json'), JSON.stringify(manifest));
    writeFileSync(join(root, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages }));
    const { child, ended } = start(root, exit(0), { npm_config_noproxy: '127.0.0.1' });
    const [, response] = (await once(registry, 'request')) as [unknown, ServerResponse];
    child.kill('SIGTERM');
    response.writeHead(404).end();
    const { code, err } = await ended;
    expect(err).toContain('interrupted while installing npm packages');
    expect(code).toBe(143);
  });

  it('refuses a Node that is too old, with exit code 4', LIMIT, async () => {
    const { code, err } = await start(freshClone('>=99.1'), exit(0)).ended;
    expect(code).toBe(4);
    expect(err).toBe(
      `holdfast needs Node >=99.1; this is ${process.version}.\n→ install a newer Node, then try again\n`,
    );
  });

  it('passes SIGTERM on to the program, through a shell', LIMIT, async () => {
    const root = freshClone();
    await start(root, exit(0)).ended;
    const { child, ended } = start(root, ['sh', '-c', 'node wait.mjs; true']);
    await vi.waitFor(() => expect(existsSync(join(root, 'waiting'))).toBe(true), { timeout: 30_000 });
    child.kill('SIGTERM');
    expect((await ended).code).toBe(143);
    expect(existsSync(join(root, 'told'))).toBe(true);
  });
});
