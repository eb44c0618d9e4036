// With the etcd of the hosts' image on loopback, which listens as in k3s.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createGrpcEtcdClient } from '../../../harness/measure/prober/programs/etcd-grpc.ts';
import { parseTlsMaterial } from '../../../harness/measure/prober/transport/tls-material.ts';
import { copyEtcd } from './etcd-program.ts';

async function freeUrl(): Promise<string> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return `http://127.0.0.1:${port}`;
}

test('gRPC shows the leader, an alarm, a member that hangs, and one that is gone', async () => {
  const [folder, url, peer] = [
    mkdtempSync(join(tmpdir(), 'holdfast-etcd-')),
    await freeUrl(),
    await freeUrl(),
  ];
  const httpUrl = await freeUrl();
  const urls = {
    'listen-client': url,
    'listen-client-http': httpUrl,
    'advertise-client': url,
    'listen-peer': peer,
    'initial-advertise-peer': peer,
  };
  const flags = Object.entries(urls).map(([name, value]) => `--${name}-urls=${value}`);
  const etcd = spawn(
    await copyEtcd(folder),
    [...flags, `--initial-cluster=default=${peer}`, `--data-dir=${folder}/data`],
    {
      stdio: 'ignore',
    },
  );
  const ended = once(etcd, 'exit');
  onTestFinished(async () => {
    etcd.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true });
  });
  const definition = {
    name: 'e',
    kind: 'http',
    url,
    connection: 'reused',
    intervalMs: 500,
    timeoutMs: 1000,
    capability: 'etcd',
  } as const;
  const config = { probes: [definition], maxDurationMs: 0 };
  const { checkHealth: askHealth, readRaftStatus: askAccount } = createGrpcEtcdClient({
    definition,
    config,
    tls: parseTlsMaterial(config),
    say: () => undefined,
  });
  const expectHealth = (failure: string | undefined): Promise<void> =>
    expect
      .poll(async () => (await askHealth(process.hrtime.bigint())).failure, { timeout: 20_000 })
      .toBe(failure);
  const gateway = (path: string, body: object): string =>
    execFileSync(
      'curl',
      ['-s', '--noproxy', '*', `${httpUrl}/v3/maintenance/${path}`, '-d', JSON.stringify(body)],
      { encoding: 'utf8' },
    );

  await expectHealth(undefined);
  const { leader, raftTerm } = JSON.parse(gateway('status', {})) as Record<string, string>;
  expect(await askAccount(process.hrtime.bigint())).toEqual({
    memberId: leader,
    leaderId: leader,
    term: Number(raftTerm),
  });
  etcd.kill('SIGSTOP');
  await expectHealth('timeout');
  etcd.kill('SIGCONT');
  await expectHealth(undefined);
  gateway('alarm', { action: 'ACTIVATE', alarm: 'NOSPACE', memberID: leader });
  await askAccount(process.hrtime.bigint());
  expect(await askHealth(process.hrtime.bigint())).toMatchObject({
    failure: 'status',
    detail: 'alarm:NOSPACE',
  });
  etcd.kill('SIGKILL');
  await expectHealth('refused');
});
