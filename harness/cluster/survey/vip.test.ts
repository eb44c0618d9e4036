// Tests for the API endpoint of an attached cluster.
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { hostSurvey as survey } from '../../../test/support/hosts/host-survey.ts';
import type { HostSurvey } from './host-survey.ts';
import { parseInventory } from './inventory.ts';
import { parseStaticPodManifest } from './manifests.ts';
import { findVip } from './vip.ts';

const CONF = `vrrp_instance API {
  interface eth0
  virtual_router_id 77
  priority 150
  virtual_ipaddress { 10.0.0.10/24 }
}
`;

describe('the endpoint', () => {
  test('is keepalived’s where a master’s configuration carries its address', async () => {
    const found = await findVip(
      'https://10.0.0.10:6443',
      [
        survey('cp-a', {
          units: ['keepalived'],
          keepalivedConfs: { '/etc/keepalived/keepalived.conf': CONF },
        }),
      ],
      new FakeHost('cp-a'),
    );
    expect(found).toMatchObject({
      prefixLength: 24,
      port: 6443,
      facts: { by: 'keepalived', conf: '/etc/keepalived/keepalived.conf' },
    });
  });

  test.each([
    [['/system/run/machined'], '10.0.0.10/32', 'Talos'],
    [['/system/run/machined'], '10.0.0.99/32', 'other'],
    [['/etc/kubernetes'], '10.0.0.10/32', 'other'],
  ])('on a host with %j and the address %s is that of %s', async (marks, address, by) => {
    const surveys = [survey('cp-a', { marks, addresses: ['10.0.0.11/24', address] })];
    expect((await findVip('https://10.0.0.10:6443', surveys, new FakeHost('cp-a'))).facts).toEqual({ by });
  });

  test('is found once if keepalived.conf includes a file next to it', async () => {
    const keepalivedConfs = { '/etc/keepalived/api.conf': CONF, '/etc/keepalived/keepalived.conf': CONF };
    const surveys = [survey('cp-a', { keepalivedConfs }), survey('cp-b', { keepalivedConfs })];
    const found = await findVip('https://10.0.0.10:6443', surveys, new FakeHost('cp-a'));
    expect(found.facts).toMatchObject({ conf: '/etc/keepalived/keepalived.conf' });
    expect(found.instances.map(({ host }) => host)).toEqual(['cp-a', 'cp-b']);
  });

  test('is not keepalived’s where no configuration has its address', async () => {
    const found = await findVip('https://10.0.0.10:8443', [survey('cp-a')], new FakeHost('cp-a'));
    expect(found).toMatchObject({ address: '10.0.0.10', port: 8443, facts: { by: 'other' }, instances: [] });
  });

  test('is kube-vip’s where its static pod has the address', async () => {
    const manifest = readFileSync(
      new URL('../../../test/fixtures/foreign-cluster/kube-vip-pod.yaml', import.meta.url),
      'utf8',
    );
    const pods = parseStaticPodManifest(manifest.replace('ADDRESS', '10.0.0.10'));
    const found = await findVip('https://10.0.0.10:6443', [survey('cp-a', { pods })], new FakeHost('cp-a'));
    expect(found.facts).toMatchObject({
      by: 'kube-vip',
      lease: { name: 'plndr-cp-lock', durationS: 15, retryPeriodS: 2 },
    });
    expect(found.facts.lease?.isGuess).toBeUndefined();
    const other = await findVip('https://10.0.0.11:6443', [survey('cp-a', { pods })], new FakeHost('cp-a'));
    expect(other.facts).toEqual({ by: 'other' });
  });

  test.each([
    ['ghcr.io/kube-vip/kube-vip:v1.0.4', [], { durationS: 5, retryPeriodS: 1 }],
    ['ghcr.io/kube-vip/kube-vip:v0.8.9@sha256:0a1b', [], { durationS: 5, retryPeriodS: 1 }],
    ['ghcr.io/kube-vip/kube-vip:v1.1.0', [], { durationS: 15, retryPeriodS: 2 }],
    ['registry:5000/kube-vip-iptables:v1.2.3', [], { durationS: 15, retryPeriodS: 2 }],
    ['ghcr.io/kube-vip/kube-vip:v1.2.3', ['--leaseDuration=30'], { durationS: 30, retryPeriodS: 2 }],
    ['ghcr.io/kube-vip/kube-vip:latest', [], { durationS: 15, retryPeriodS: 2, isGuess: true }],
    ['registry:5000/kube-vip', [], { durationS: 15, retryPeriodS: 2, isGuess: true }],
  ])('is held as long as the lease of %s %j says', async (image, flags, expected) => {
    const env = [
      { name: 'vip_arp', value: 'true' },
      { name: 'address', value: '10.0.0.10' },
    ];
    const containers = [{ name: 'kube-vip', image, args: ['manager', ...flags], env }];
    const pods = parseStaticPodManifest(
      JSON.stringify({ metadata: { name: 'kube-vip' }, spec: { containers } }),
    );
    const found = await findVip('https://10.0.0.10:6443', [survey('cp-a', { pods })], new FakeHost('cp-a'));
    const { lease } = found.facts;
    const { durationS, retryPeriodS, isGuess } = lease ?? {};
    expect({ durationS, retryPeriodS, ...(isGuess && { isGuess }) }).toEqual(expected);
    expect(lease?.from).toContain(`kube-vip on cp-a`);
  });

  describe('announced by BGP', () => {
    const bgp = { vip_arp: 'false', bgp_enable: 'true', address: '10.0.0.10' };
    const check = { control_plane_health_check_address: 'https://kubernetes:6443/livez' };
    /** As the manifest of a static pod, and as the process of a DaemonSet's pod. */
    const surveys = (env: Readonly<Record<string, string>>): HostSurvey[] => {
      const variables = Object.entries(env).map(([name, value]) => ({ name, value }));
      const spec = { containers: [{ name: 'kube-vip', env: variables }] };
      return [
        survey('cp-a', {
          pods: parseStaticPodManifest(JSON.stringify({ metadata: { name: 'kube-vip' }, spec })),
        }),
        survey('cp-a', { programs: { 'kube-vip': { words: ['/kube-vip', 'manager'], env } } }),
      ];
    };

    test.each([
      ['has no holder', {}, 'all', { noticeMs: 30_000, hungMs: 'never' }],
      [
        'follows the settings of both timers',
        { bgp_hold_time: '9', ...check },
        'all',
        { noticeMs: 9_000, hungMs: 18_000 },
      ],
      ['can have a leader', { vip_leaderelection: 'true' }, 'leader', undefined],
    ])('%s', async (_, more, expected, routers) => {
      for (const one of surveys({ ...bgp, ...more })) {
        const found = await findVip('https://10.0.0.10:6443', [one], new FakeHost('cp-a'));
        expect(found.facts).toEqual({ by: 'other', bgp: expected });
        if (routers) expect(found.routers).toMatchObject(routers);
        else expect(found.routers).toBeUndefined();
      }
    });
  });

  test('can be a name, which the master resolves', async () => {
    const master = new FakeHost('cp-a');
    master.when("sh -c 'getent", { stdout: '10.0.0.9      STREAM api.test\n' });
    expect(await findVip('https://api.test', [survey('cp-a')], master)).toMatchObject({
      address: '10.0.0.9',
      port: 443,
    });
  });

  test('can be an IPv6 address, whose holder is not watched', async () => {
    const found = await findVip('https://[fd00::10]:8443', [survey('cp-a')], new FakeHost('cp-a'));
    expect(found).toMatchObject({ address: 'fd00::10', port: 8443, facts: { by: 'other' } });
  });

  test('cannot be a loopback address', async () => {
    await expect(findVip('https://127.0.0.1:6443', [survey('cp-a')], new FakeHost('cp-a'))).rejects.toThrow(
      'loopback address',
    );
  });

  test('is measured by an observer that does not inherit sudo from the hosts', () => {
    const text = (own: string): string =>
      `ssh: { user: a, sudo: true }\nhosts: [{ name: cp-a }]\nobserver: { name: jump${own} }\n`;
    const sudo = (own = ''): unknown => parseInventory(text(own), 'prod.yaml').observer.ssh?.sudo;
    expect([sudo(), sudo(', ssh: { sudo: true }')]).toEqual([false, true]);
    expect(parseInventory(text(''), 'prod.yaml').hosts[0]?.ssh.sudo).toBe(true);
  });

  test('can be set in the inventory', () => {
    const text = (endpoint: string): string => `hosts: [{ name: cp-a, ssh: {} }]\nendpoint: ${endpoint}\n`;
    for (const endpoint of ['10.0.0.10:6443', '[fd00::10]:6443', '[fd00::10]', 'api.example.com'])
      expect(parseInventory(text(`'${endpoint}'`), 'prod.yaml').endpoint).toBe(endpoint);
    expect(() => parseInventory(text('"https://x"'), 'prod.yaml')).toThrow(
      'a name or address with an optional port',
    );
  });
});
