import { existsSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { readProcessIdentity } from '../../hosts/processes.ts';
import { runUserCommand } from './user-command.ts';

const cluster = { topology: loadTopology().topology, credentials: { caPem: '', certPem: '', keyPem: '' } };
const run = (command: string, timeoutMs = 60_000) =>
  runUserCommand(cluster as never, { command, folder: '/', timeoutMs }, new AbortController().signal);

test('a command gets one kubeconfig, without an address of the lab, and only while it runs', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of [
    'KUBECONFIG',
    'HELM_KUBEAPISERVER',
    'HELM_KUBECONTEXT',
    'KUBERNETES_SERVICE_HOST',
    'KUBE_CONFIG_PATH',
  ])
    vi.stubEnv(name, 'another-cluster');
  const { failure, text } = await run(
    'echo "$KUBECONFIG"; grep server: "$KUBECONFIG"; ! env | grep another-cluster',
  );
  const [path = '', server] = text.split('\n');
  expect([failure, existsSync(path)], text).toEqual([undefined, false]);
  expect(server).toMatch(/server: https:\/\/127\.0\.0\.1:\d+$/);
});

test('the first failing line ends a command, whose output is masked', async () => {
  expect(
    await run(String.raw`printf '\033[31mpostgres://shop:hunter2@db\n' >&2; sh -c 'exit 7'; echo more`),
  ).toEqual({
    failure: 'exit code 7',
    text: 'postgres://shop:***@db',
  });
});

test('a command that does not end fails', async () => {
  expect((await run('sleep 60', 100)).failure).toBe('timeout after 100 ms');
});

test('a command leaves no process behind', async () => {
  const { failure, text } = await run(`trap '' TERM; sleep 60 & echo $!`);
  expect([failure, Number(text) > 1]).toEqual([undefined, true]);
  await expect.poll(() => readProcessIdentity(Number(text)), { timeout: 20_000 }).toBeUndefined();
});
