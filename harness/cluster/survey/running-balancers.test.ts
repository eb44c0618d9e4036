import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { hostSurvey } from '../../../test/support/hosts/host-survey.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import type { HostPlan } from '../../domain/description.ts';
import { parseOutputSections } from '../sections.ts';
import { detectBalancer, detectBalancerComponents, findBalancerHosts } from './balancer.ts';
import type { StaticPod } from './manifests.ts';
import {
  configOfBalancer,
  parseRunningBalancers,
  RUNNING_BALANCERS_SCRIPT,
  type RunningBalancer,
} from './running-balancers.ts';
import type { SurveyedVip } from './vip.ts';

const CONTAINER = 'c'.repeat(64);
const NGINX_FILES = {
  '/srv/lb.conf': 'events {}\n# include /etc/old.conf;\nstream { include "stream.d/*.conf"; }\n',
  '/srv/stream.d/api.conf':
    '# The API\nupstream api {\n  include /srv/servers;\n}\nserver { listen 8443; proxy_pass api; proxy_connect_timeout 2s; }\n',
  '/srv/servers': 'server 10.0.0.11:6443;\nserver 10.0.0.12:6443;\n',
};
const HAPROXY_FILES = {
  '/cfg/main.cfg': 'defaults\n  mode tcp\n  timeout connect 1s\n',
  '/cfg/conf.d/api.cfg': 'listen api\n  bind :8443\n  server a 10.0.0.11:6443 check inter 1s fall 2\n',
  '/cfg/conf.d/api.cfg.old': 'listen old\n  bind :8443\n  server a 10.0.0.11:6443\n',
};

/** Runs the script against a /proc with one master process and one worker. */
function survey(
  program: string,
  [cmdline, cgroup]: readonly [string, string],
  files: Readonly<Record<string, string>>,
  pods: readonly StaticPod[] = [],
): readonly RunningBalancer[] {
  const bench = workbench();
  const inRoot = Object.entries(files).map(([path, text]) => [`20/root${path}`, text] as const);
  const proc = {
    ...Object.fromEntries(inRoot),
    '1/comm': 'systemd\n',
    '20/comm': `${program}\n`,
    '20/status': 'PPid:\t1\n',
    '20/cmdline': cmdline,
    '20/cgroup': `0::${cgroup}\n`,
    '21/status': 'PPid:\t20\n',
  };
  for (const [path, text] of Object.entries(proc)) {
    mkdirSync(dirname(join(bench.folder, path)), { recursive: true });
    writeFileSync(join(bench.folder, path), text);
  }
  for (const pid of ['1', '20']) {
    mkdirSync(join(bench.folder, pid, 'ns'));
    symlinkSync('net:[1]', join(bench.folder, pid, 'ns/net'));
  }
  const stubs = `pgrep() { [ "$2" != ${program} ] || echo 20 21; }
systemctl() { case $* in *MainPID*) echo MainPID=20 ;; *RequiredBy*) echo BoundBy=keepalived.service ;; esac; }`;
  const input = `${stubs}\n${RUNNING_BALANCERS_SCRIPT.replaceAll('/proc/', `${bench.folder}/`)}`;
  return parseRunningBalancers(
    parseOutputSections(spawnSync('sh', { input, encoding: 'utf8' }).stdout),
    pods,
  );
}

const instanceOn = (host: string): SurveyedVip['instances'][number] =>
  ({ host }) as SurveyedVip['instances'][number];
const VIP: SurveyedVip = {
  address: '10.0.0.10',
  prefixLength: 32,
  port: 8443,
  facts: { by: 'keepalived' },
  instances: ['lb-1', 'lb-2'].map(instanceOn),
};
const PLANS = ['lb-1', 'lb-2'].map((name): HostPlan => ({ name, address: '', roles: ['balancer'] }));

test('nginx is read with its includes, under the name of its unit', () => {
  const started = [
    'nginx: master process /usr/sbin/nginx -c /srv/lb.conf',
    '/system.slice/api-lb.service',
  ] as const;
  const balancers = survey('nginx', started, NGINX_FILES);
  expect(balancers.map((one) => configOfBalancer('lb-1', one))).toMatchObject([
    {
      file: 'lb-1:/srv/stream.d/api.conf',
      backends: [{ line: 2, servers: [{ port: 6443 }, { port: 6443 }] }],
    },
  ]);
  const surveys = [hostSurvey('lb-1', { balancers }), hostSurvey('lb-2', { enabledBalancers: ['nginx'] })];
  expect(detectBalancer(surveys, VIP).balancer).toMatchObject({
    program: 'nginx',
    noticeMs: 2_000,
    hungMs: 'never',
  });
  expect(detectBalancerComponents(surveys, PLANS, 8443)).toEqual([
    { host: 'lb-1', program: 'nginx', supervisor: 'systemd', unit: 'api-lb', stopsKeepalived: true },
    { host: 'lb-2', program: 'nginx', supervisor: 'systemd', unit: 'nginx' },
  ]);
});

test('HAProxy in a static pod is read from all its files, which are named as on the host', () => {
  const pod = { name: 'lb', images: ['haproxy:3'], words: [], env: {}, mounts: { '/cfg': '/etc/lb' } };
  const started = [
    'haproxy\0-W\0-f\0/cfg/main.cfg\0-f\0/cfg/conf.d\0',
    `/kubepods/pod${'a'.repeat(32)}/${CONTAINER}`,
  ] as const;
  const balancers = survey('haproxy', started, HAPROXY_FILES, [pod]);
  expect(balancers.map((one) => configOfBalancer('lb-1', one))).toMatchObject([
    { file: 'lb-1:/etc/lb/conf.d/api.cfg', backends: [{ name: 'api', line: 1, mode: 'tcp' }] },
  ]);
  expect(
    detectBalancerComponents([hostSurvey('lb-1', { balancers }), hostSurvey('lb-2')], PLANS, 8443),
  ).toEqual([{ host: 'lb-1', program: 'haproxy', supervisor: 'static-pod', pod: 'lb-lb-1' }]);
  expect(detectBalancerComponents([hostSurvey('lb-1', { balancers })], PLANS, 443)).toEqual([]);
});

test('without a VIP, the balancer is found on the hosts of the endpoint, and on the loopback only for its clients', () => {
  const files = { '/cfg/api.cfg': 'listen api\n  bind 127.0.0.1:8443\n  server a 10.0.0.11:6443 check\n' };
  const balancers = survey(
    'haproxy',
    ['haproxy\0-f\0/cfg/api.cfg\0', '/system.slice/haproxy.service'],
    files,
  );
  const surveys = [hostSurvey('lb-1', { balancers }), hostSurvey('lb-2', { balancers })];
  const at = (address: string): SurveyedVip => ({
    ...VIP,
    address,
    facts: { by: 'other' },
    instances: [],
    servedBy: ['lb-2'],
  });
  expect(detectBalancer(surveys, at('127.0.0.1')).balancer?.noticeMs).toBeTypeOf('number');
  expect(detectBalancerComponents(surveys, PLANS, 8443, at('127.0.0.1'))).toMatchObject([{ host: 'lb-2' }]);
  expect(detectBalancer(surveys, at('10.0.0.5')).balancer?.from).toMatch(/^unknown/);
});

test('a balancer in an ordinary pod is read, but is no target of faults', () => {
  const started = ['haproxy\0-f\0/cfg/conf.d\0', `/kubepods/pod0a1b2c3d-0000/${CONTAINER}`] as const;
  const surveys = [hostSurvey('lb-1', { balancers: survey('haproxy', started, HAPROXY_FILES) })];
  expect(detectBalancer(surveys, VIP).balancer?.hungMs).toBe('never');
  expect(detectBalancerComponents(surveys, PLANS, 8443)).toEqual([]);
});

test('hosts are balancers if they have the VIP instead of the control-plane nodes', () => {
  const master = hostSurvey('cp-1', { programs: { 'kube-apiserver': { words: [] } } });
  const surveys = [master, hostSurvey('lb-1'), hostSurvey('lb-2'), hostSurvey('other')];
  expect(findBalancerHosts(surveys, VIP).map(({ name }) => name)).toEqual(['lb-1', 'lb-2']);
  expect(findBalancerHosts(surveys, { ...VIP, instances: ['cp-1', 'lb-1'].map(instanceOn) })).toEqual([]);
});
