import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FOUND, STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import type { ClusterComponent } from '../../domain/description.ts';
import { collectHostLogs } from './host-logs.ts';

const JOURNALCTL = `units=$(printf '%s\\n' "$@" | sed -n 's/^--unit=//p')
for unit in \${units:-kubelet sudo}; do echo "line of $unit K3S_TOKEN=hunter2"; done`;
const PODS = [
  'kube-system_etcd-cp-a_1',
  'kube-system_kube-proxy-x7k2p_2',
  'kube-system_haproxy-cp-a_3',
  'ingress_haproxy-ingress-5d9f_4',
  'shop_checkout-7c2a_5',
];
const COMPONENTS: readonly ClusterComponent[] = [
  { host: 'cp-a', program: 'kubelet', supervisor: 'systemd', unit: 'kubelet' },
  { host: 'cp-a', program: 'etcd', supervisor: 'static-pod', pod: 'etcd-cp-a' },
];

/** @returns what logged the collected lines */
async function collected(provider: string, isLab: boolean): Promise<readonly string[]> {
  const { folder, program } = workbench();
  program('journalctl', JOURNALCTL);
  for (const pod of PODS) {
    mkdirSync(join(folder, 'pods', pod, 'main'), { recursive: true });
    writeFileSync(join(folder, 'pods', pod, 'main/0.log'), `line of ${pod}\n`);
  }
  const host = new FakeHost('cp-a').when('', ({ argv: [file = '', ...words] }) => {
    const own = words.map((word) => word.replaceAll('/var/log', folder));
    const env = { PATH: `${folder}:/usr/bin:/bin` };
    return { stdout: spawnSync(file, own, { env, encoding: 'utf8' }).stdout };
  });
  const topology = { ...STACKED, cluster: { ...FOUND, isLab, components: COMPONENTS } };
  const descriptor = { provider, runId: 'run', instance: 0, createdAt: '', topology };
  await collectHostLogs({ hosts: [host], descriptor }, folder);
  const files = readdirSync(join(folder, 'cp-a'));
  const text = files.map((file) => readFileSync(join(folder, 'cp-a', file), 'utf8')).join('');
  expect(text).not.toContain('hunter2');
  return [...text.matchAll(/^line of (\S+)/gm)].map(([, name = '']) => name).sort();
}

test.each([
  ['an attached cluster', false],
  ["a lab on the user's hosts", true],
])('from %s, only the logs of its programs are collected', async (_, isLab) => {
  expect(await collected('inventory', isLab)).toEqual(['haproxy', 'kubelet', ...PODS.slice(0, 3)].sort());
});

test('from hosts that holdfast made, all logs are collected', async () => {
  expect(await collected('containers', true)).toEqual(['kubelet', 'sudo', ...PODS].sort());
});
