// The real `holdfast watch` against a server on loopback, with a kubeconfig of the test.
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import type { RunResultFile } from '../../../harness/judge/result/result.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import type { ScriptedApi } from '../../support/probes/scripted-api.ts';
import { makeCertificate } from '../../support/probes/scripted-servers.ts';
import { startWatchedApi, writeKubeconfig } from '../../support/probes/watched-api.ts';

const CHECKOUT = join(import.meta.dirname, '../../..');
const HOLDFAST = join(CHECKOUT, 'bin/holdfast.mjs');
const LIMIT = { timeout: 90_000 };
const folder = mkdtempSync(join(tmpdir(), 'holdfast-watch-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

interface Started {
  readonly child: ChildProcess;
  readonly ended: Promise<{ readonly code: unknown; readonly out: string; readonly err: string }>;
}

function startWatch(kubeconfig: string, ...argv: readonly string[]): Started {
  const words = [HOLDFAST, 'watch', '--reports', join(folder, 'reports'), ...argv];
  const env = { ...process.env, HOME: folder, KUBECONFIG: kubeconfig };
  const child = spawn(process.execPath, words, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const exit = once(child, 'exit').then(([code]: unknown[]) => code);
  const ended = Promise.all([text(child.stdout), text(child.stderr), exit]);
  return { child, ended: ended.then(([out, err, code]) => ({ code, out, err })) };
}

/** Resolves when the API has received so many more samples. */
async function measured(api: ScriptedApi, number = 30): Promise<void> {
  const before = api.urls.length;
  await waitFor('samples', { timeoutMs: 60_000 }, () => {
    const samples = api.urls.slice(before).filter((url) => url === '/readyz').length;
    return Promise.resolve(samples > number ? { done: true } : { missing: `${samples} requests` });
  });
}

test('an outage during an upgrade is measured, explained and judged', LIMIT, async () => {
  const certificate = await makeCertificate(folder, 'api');
  const api = await startWatchedApi(certificate);
  const { port } = api;
  const kubeconfig = await writeKubeconfig(folder, api.url, certificate);
  const done = join(mkdtempSync(join(folder, 'outage-')), 'done');
  const command = ['sh', '-c', `echo upgrading; until [ -e ${done} ]; do sleep 0.1; done`];
  const { ended } = startWatch(kubeconfig, '--json', '--limit', 'api outage 500ms', '--', ...command);
  await measured(api);
  const fromMs = performance.now();
  await api.close();
  const closedMs = performance.now();
  await sleep(1500);
  const reopeningMs = performance.now();
  const upgraded = await startWatchedApi(certificate, 'v1.34.3', port);
  onTestFinished(() => upgraded.close());
  await measured(upgraded);
  // This process is the server, which may be busy before.
  const toMs = performance.now();
  writeFileSync(done, '');

  const { code, out, err } = await ended;
  expect(err).toContain('upgrading');
  const [scenario] = (JSON.parse(out) as RunResultFile).scenarios;
  const outages = scenario?.outages.filter(({ probe }) => probe === 'api-vip-new') ?? [];
  expect(outages).toHaveLength(1);
  expect(outages[0]?.lowerMs).toBeLessThanOrEqual(toMs - fromMs);
  expect(outages[0]?.upperMs).toBeGreaterThanOrEqual(reopeningMs - closedMs);
  expect(scenario?.changes).toMatchObject([
    { what: 'version', program: 'kube-apiserver', host: 'cp-1', was: 'v1.33.4', is: 'v1.34.3' },
  ]);
  const working = scenario?.probes
    .filter(({ samples, failures }) => samples > failures)
    .map(({ name }) => name);
  expect(working).toEqual([
    ...['api-vip-new', 'api-vip-reused', 'api-vip-new-h2', 'api-vip-reused-h2'],
    ...[
      'api-read-quorum',
      'api-read-cached',
      'api-watch',
      'api-readyz',
      'apiserver-cp-1',
      'apiserver-cp-1-livez',
      'control',
    ],
  ]);
  expect({ code, verdict: scenario?.verdict }).toEqual({ code: 1, verdict: 'fail' });
});

test(
  'credentials of a plugin are renewed, and Ctrl-C ends the watch',
  { ...LIMIT, tags: ['night'] },
  async () => {
    const certificate = await makeCertificate(folder, 'api');
    const api = await startWatchedApi(certificate);
    onTestFinished(() => api.close());
    const [plugin, token] = [join(folder, 'plugin'), join(folder, 'token')];
    writeFileSync(plugin, `#!/bin/sh\necho '{"status": {"token": "'$(cat ${token})'"}}'\n`);
    chmodSync(plugin, 0o755);
    writeFileSync(token, 'one');
    api.token = 'one';
    const exec = { command: './plugin', apiVersion: 'client.authentication.k8s.io/v1' };
    const { child, ended } = startWatch(await writeKubeconfig(folder, api.url, certificate, { exec }));
    await measured(api);
    writeFileSync(token, 'two');
    api.token = 'two';
    await waitFor('samples with the new token', { timeoutMs: 60_000 }, async () => {
      const before = api.unauthorized;
      await measured(api, 20);
      const isRenewed = before > 0 && api.unauthorized === before;
      return isRenewed ? { done: true } : { missing: `${api.unauthorized} requests were rejected` };
    });
    child.kill('SIGINT');
    const { code, out } = await ended;
    expect(out).toContain('WATCHED Clients saw no outage.\n');
    expect(out).toContain('Cluster “prod”, ');
    expect(code).toBe(0);
  },
);

test('under nohup, a watch outlives its terminal', { ...LIMIT, tags: ['night'] }, async () => {
  const certificate = await makeCertificate(folder, 'api');
  const api = await startWatchedApi(certificate);
  onTestFinished(() => api.close());
  const words = [
    process.execPath,
    HOLDFAST,
    'watch',
    '--kubeconfig',
    await writeKubeconfig(folder, api.url, certificate),
  ];
  // bash replaces itself with its only command.
  const child = spawn('bash', ['-c', 'nohup "$@"', 'bash', ...words], { cwd: folder, stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  await measured(api, 10);
  child.kill('SIGHUP');
  await measured(api, 20);
  child.kill('SIGTERM');
  expect(await once(child, 'exit')).toEqual([0, null]);
});

test('the exit code of a failed command is passed on', LIMIT, async () => {
  const certificate = await makeCertificate(folder, 'api');
  const api = await startWatchedApi(certificate);
  onTestFinished(() => api.close());
  const kubeconfig = await writeKubeconfig(folder, api.url, certificate);
  const { code, err } = await startWatch(kubeconfig, '--', 'sh', '-c', 'exit 7').ended;
  expect(err).toContain('sh failed with exit code 7');
  expect(code).toBe(7);
});

test('bad input is one error, and nothing is recorded', LIMIT, async () => {
  const certificate = await makeCertificate(folder, 'api');
  const api = await startWatchedApi(certificate);
  const { url } = api;
  const kubeconfig = await writeKubeconfig(folder, url, certificate);
  await api.close();
  const none = join(folder, 'none');
  const [unknown, missing, refused] = await Promise.all([
    startWatch(kubeconfig, '--context', 'prd').ended,
    startWatch(kubeconfig, '--reports', none, '--', './upgrade.sh').ended,
    startWatch(kubeconfig, '--reports', none).ended,
  ]);
  expect([unknown.code, missing.code, refused.code]).toEqual([3, 3, 4]);
  expect(existsSync(none)).toBe(false);
  expect(missing.err).toContain('cannot start ./upgrade.sh: no such program');
  expect(unknown.err).toContain('unknown context "prd"; available: prod\n→ did you mean prod?');
  expect(refused.err).toContain(`context prod: ${url} does not answer: refused`);
});

/** The scripts that the services run for a job, without the installation of the package. */
const JOBS = {
  GitHub: () => {
    const { runs } = parse(readFileSync(join(CHECKOUT, 'action.yml'), 'utf8')) as {
      runs: { steps: { id?: string; run?: string }[] };
    };
    return runs.steps.find(({ id }) => id === 'watch')?.run ?? '';
  },
  GitLab: () => {
    const [, jobs] = parseAllDocuments(readFileSync(join(CHECKOUT, 'templates/watch.yml'), 'utf8'));
    const { script } = (jobs?.toJS() as Record<string, { script: string[] }>)['holdfast-watch'] ?? {};
    return (script?.join('\n') ?? '')
      .replace(/npx .* holdfast /, `node ${HOLDFAST} `)
      .replace('$[[ inputs.arguments ]]', ARGUMENTS);
  },
};
const ARGUMENTS = '--limit "api outage 5s"';

test.each(Object.entries(JOBS))(
  'measures the commands of a job on %s',
  { ...LIMIT, tags: ['night'] },
  async (_, scriptOf) => {
    const certificate = await makeCertificate(folder, 'api');
    const api = await startWatchedApi(certificate);
    onTestFinished(() => api.close());
    const cwd = mkdtempSync(join(folder, 'job-'));
    const env = {
      ...{ ...process.env, ARGUMENTS, HOME: cwd, HOLDFAST_REPORTS: 'holdfast-reports' },
      ...{ KUBECONFIG: await writeKubeconfig(folder, api.url, certificate), COMMANDS: 'echo "a  b"; exit 7' },
      ...{ GITHUB_ACTION_PATH: CHECKOUT, GITHUB_OUTPUT: join(cwd, 'output') },
    };
    const child = spawn('bash', ['-eo', 'pipefail', '-c', scriptOf()], { cwd, env });
    const [out, [code]] = await Promise.all([text(child.stdout), once(child, 'exit') as Promise<unknown[]>]);
    expect(out).toMatch(/^a {2}b$/m);
    expect(out).toMatch(/^[A-Z]+ Clients saw no outage; the command failed with exit code 7\.$/m);
    expect(code).toBe(7);
    expect(existsSync(join(cwd, 'holdfast-reports/latest/report.html'))).toBe(true);
  },
);

test(
  'a limit on api-access is judged with writes, and the arguments of the command are in no file',
  LIMIT,
  async () => {
    const certificate = await makeCertificate(folder, 'api');
    const api = await startWatchedApi(certificate);
    onTestFinished(() => api.close());
    const kubeconfig = await writeKubeconfig(folder, api.url, certificate);
    const words = ['--limit', 'api-access outage 1s', '--', 'sh', '-c', ': MadeUpFour4; sleep 5'];
    api.create = 500;
    expect(await startWatch(kubeconfig, ...words).ended).toMatchObject({
      code: 4,
      err: expect.stringContaining('dry run fails'),
    });

    api.create = 201;
    const { ended } = startWatch(kubeconfig, ...words);
    await measured(api, 10);
    api.create = 500;
    const { code, out } = await ended;
    expect([code, out]).toEqual([1, expect.stringMatching(/writes/i)]);
    expect(spawnSync('grep', ['-r', 'MadeUpFour4', join(folder, 'reports')]).status).toBe(1);
  },
);
