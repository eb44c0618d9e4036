// Exit codes and output of the real process. Needs no hosts.
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';

const HOLDFAST = fileURLToPath(new URL('../../bin/holdfast.mjs', import.meta.url));
const LIMIT = { timeout: 60_000 };

interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

async function holdfast(...argv: readonly string[]): Promise<Ended> {
  return holdfastWith({}, ...argv);
}

async function holdfastWith(variables: NodeJS.ProcessEnv, ...argv: readonly string[]): Promise<Ended> {
  const env = { ...process.env, ...variables };
  const child = spawn(process.execPath, [HOLDFAST, ...argv], { stdio: ['ignore', 'pipe', 'pipe'], env });
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
  return { code: await ended, out, err };
}

describe('holdfast', () => {
  it('prints the version from package.json', LIMIT, async () => {
    const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
      version: string;
    };
    expect(await holdfast('--version')).toEqual({ code: 0, out: `${version}\n`, err: '' });
    expect(await holdfast('version')).toEqual({ code: 0, out: `${version}\n`, err: '' });
  });

  it.each([
    [['statis'], "unknown command 'statis'\n(Did you mean status?)"],
    [['list', '--jso'], "unknown option '--jso'\n(Did you mean --json?)"],
    [['run', '--topology', 'guardd'], 'unknown topology guardd\n→ did you mean guarded?'],
    [['down', 'prod'], '\n→ did you mean: holdfast down --cluster prod\n'],
    [['run', 'power-off'], '"power-off"\n→ power-off is a fault; this scenario injects it: holdfast run'],
    [['report', '--reports', '/nowhere'], 'no recorded run found at /nowhere/latest'],
    [['up', '--dry-run'], '--dry-run requires --profile v1.4.5'],
    [['up', '--profile', 'v1.4.5'], '--profile v1.4.5 requires --bundle <dir>'],
    [['up', '--profile', 'v1.4.5', '--mirror', '/x'], '--mirror requires --kubernetes <version>'],
    [['up', '--profile', 'v1.4.5', '--bundle', '/nowhere', '--dry-run'], 'cannot read the bundle /nowhere'],
    [['run', '--profile', 'v1.4.5'], '--profile v1.4.5 requires --bundle <dir>'],
    [['run', '--bundle', 'k8s'], '--bundle requires --profile v1.4.5'],
    [['images', 'build', '--profile', 'v1.4.5'], 'supported only by holdfast up and holdfast run'],
    [['serve', '--port', '99999'], 'expected a whole number from 0 to 65535'],
    [['report', 'never', '--reports', '/nowhere'], 'no recorded run found at /nowhere/never'],
  ])('refuses %j with exit code 3 and one message', LIMIT, async (argv, message) => {
    const { code, out, err } = await holdfast(...argv);
    expect({ code, out }).toEqual({ code: 3, out: '' });
    expect(err).toContain(message);
    expect(err).not.toMatch(/^ +at /m);
  });

  it('prints a stack trace with HOLDFAST_DEBUG=1', LIMIT, async () => {
    process.env.HOLDFAST_DEBUG = '1';
    try {
      expect((await holdfast('run', '--topology', 'sed')).err).toMatch(/^ +at loadTopology/m);
    } finally {
      delete process.env.HOLDFAST_DEBUG;
    }
  });

  it('prints only JSON to stdout', LIMIT, async () => {
    const { code, out } = await holdfast('list', '--json');
    expect(code).toBe(0);
    expect(JSON.parse(out)).toHaveProperty('scenarios.0.name');
  });

  it(
    'takes a topology by its flag in lint and predict, but not from the variable for labs',
    LIMIT,
    async () => {
      const variables = { HOLDFAST_TOPOLOGY: 'single' };
      expect((await holdfastWith(variables, 'lint', '--topology', 'three-etcd')).out).toMatch(
        /^three-etcd: /,
      );
      expect((await holdfastWith(variables, 'predict')).out).toContain('the design of reference');
    },
  );

  it('prints YAML with -o yaml', LIMIT, async () => {
    const { code, out } = await holdfast('list', '-o', 'yaml');
    expect(code).toBe(0);
    expect(parse(out)).toHaveProperty('scenarios.0.name');
  });

  it('reads flags from the environment, except those that give consent', LIMIT, async () => {
    const { code, err } = await holdfastWith({ HOLDFAST_REPEAT: 'often' }, 'run', '--dry-run');
    expect(code).toBe(3);
    expect(err).toContain("value 'often' from env 'HOLDFAST_REPEAT' is invalid");
    const { out } = await holdfastWith(
      { HOLDFAST_SEED: '1', HOLDFAST_YES_BREAK: 'prod' },
      'run',
      '--help',
      '--verbose',
    );
    expect(out).toContain('HOLDFAST_SEED');
    expect(out).not.toContain('HOLDFAST_YES_BREAK');
  });

  it.each([
    [['inj'], 'inject'],
    [['run', '--fr'], '--fresh'],
    [['run', 'power-off-node'], 'power-off-node1'],
    [['inject', 'kill'], 'kill-process'],
    [['list', '-o', ''], 'yaml'],
  ])('completes %j with %s', LIMIT, async (words, wanted) => {
    expect((await holdfast('complete', '--', ...words)).out).toMatch(new RegExp(`^${wanted}\t`, 'm'));
  });

  it('ignores a closed pipe', LIMIT, async () => {
    const child = spawn(process.execPath, [HOLDFAST, 'list'], { stdio: ['ignore', 'pipe', 'pipe'] });
    child.stdout.destroy();
    const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
    expect(await text(child.stderr)).toBe('');
    expect(await ended).toBe(0);
  });

  it('prints all output to a slow reader', LIMIT, async () => {
    // Needs more data than fits into a pipe, and a real pipe: Node.js connects its child processes with sockets.
    const line = '"$@" | { sleep 2; cat; }';
    const words = [process.execPath, HOLDFAST, 'up', '--profile', 'v1.4.5', '--dry-run', '--json'];
    const child = spawn('sh', ['-c', line, 'sh', ...words], { stdio: ['ignore', 'pipe', 'ignore'] });
    const out = await text(child.stdout);
    expect(out.length).toBeGreaterThan(65_536);
    expect(JSON.parse(out)).toHaveProperty('profile', 'v1.4.5');
  });
});
