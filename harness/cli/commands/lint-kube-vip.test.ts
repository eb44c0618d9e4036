import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lint } from './lint.ts';

type Env = Readonly<Record<string, string>>;

/** As `kube-vip manifest` writes it. */
function manifest(env: Env, image: string, kind: 'Pod' | 'DaemonSet'): string {
  const variables = Object.entries({ vip_arp: 'true', ...env }).map(([name, value]) => ({ name, value }));
  const spec = { containers: [{ name: 'kube-vip', image, env: variables }] };
  return JSON.stringify({ apiVersion: 'v1', kind, spec: kind === 'Pod' ? spec : { template: { spec } } });
}

function findingsIn(text: string): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-kube-vip-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'kube-vip.yaml');
  writeFileSync(file, text);
  return lint([file]).flatMap(({ findings }) => findings.map(({ id, what }) => `${id}: ${what}`));
}

const V1 = 'ghcr.io/kube-vip/kube-vip:v1.2.3';
const times = (duration: number, deadline: number, retry: number): Env => ({
  vip_leaseduration: String(duration),
  vip_renewdeadline: String(deadline),
  vip_retryperiod: String(retry),
});

test.each<[string, Env, string, string]>([
  ['its defaults', {}, V1, 'up to 22 s'],
  ['its former defaults', {}, 'ghcr.io/kube-vip/kube-vip:v0.8.2', 'up to 7 s'],
  ['a lease that just lasts', times(14, 6, 2), V1, 'up to 14 s'],
])('%s let two hosts hold the VIP', (_, env, image, expected) => {
  for (const kind of ['Pod', 'DaemonSet'] as const) {
    const [finding, ...others] = findingsIn(manifest(env, image, kind));
    expect(finding).toContain('kube-vip-releases-late');
    expect(finding).toContain(expected);
    expect(others).toEqual([]);
  }
});

test.each<[string, Env, string]>([
  ['the recommended settings', times(18, 8, 1), V1],
  ['a version that nobody knows', {}, 'ghcr.io/kube-vip/kube-vip:latest'],
  ['BGP', { vip_arp: 'false' }, V1],
])('%s: no finding', (_, env, image) => {
  expect(findingsIn(manifest(env, image, 'Pod'))).toEqual([]);
});

test('BGP without a health check sends clients to dead apiservers', () => {
  const bgp = { vip_arp: 'false', bgp_enable: 'true', cp_enable: 'true' };
  const check = { control_plane_health_check_address: 'https://kubernetes:6443/livez' };
  for (const kind of ['Pod', 'DaemonSet'] as const) {
    const [finding] = findingsIn(manifest(bgp, V1, kind));
    expect(finding).toContain('kube-vip-announces-unchecked');
    expect(findingsIn(manifest({ ...bgp, ...check }, V1, kind))).toEqual([]);
  }
});

test('without a kubeconfig, it keeps the VIP on a host whose apiserver has failed', () => {
  const env = { cp_enable: 'true', ...times(18, 8, 1) };
  expect(findingsIn(manifest(env, V1, 'DaemonSet')).join()).toMatch(/^kube-vip-keeps-lease: [^:]*$/);
  expect(findingsIn(manifest({ ...env, KUBERNETES_SERVICE_HOST: '127.0.0.1' }, V1, 'DaemonSet'))).toEqual([]);
  const staticPod = readFileSync(
    new URL('../../../fixtures/foreign-cluster/kube-vip-pod.yaml', import.meta.url),
    'utf8',
  );
  expect(findingsIn(staticPod).join()).not.toContain('kube-vip-keeps-lease');
});

test('the lease of a topology is checked like that of a manifest', () => {
  const found = (name: string): readonly string[] =>
    lint([name]).flatMap(({ findings }) => findings.map(({ id }) => id));
  expect(found('kube-vip')).toContain('kube-vip-releases-late');
  expect(found('reference')).not.toContain('kube-vip-releases-late');
});

test('a file can contain other objects before the DaemonSet', () => {
  const text = `apiVersion: v1\nkind: ServiceAccount\n---\n${manifest({}, V1, 'DaemonSet')}\n`;
  expect(findingsIn(text)).toHaveLength(1);
});
