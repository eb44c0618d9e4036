import { describe, expect, test } from 'vitest';
import { readHaproxyFile } from '../../config/haproxy/haproxy-file.ts';
import { readKeepalivedConfFiles } from '../../config/keepalived/keepalived-files.ts';
import { applyRules } from '../index.ts';

/** From kubeadm's guide to highly available clusters, with a faster health check. */
const GOOD = `global
    log stdout format raw local0
defaults
    mode http
    timeout connect 5s
    timeout client 35s
    timeout server 35s
    timeout check 2s
frontend apiserver
    bind *:8443 # not the port of the apiservers
    mode tcp
    default_backend apiserverbackend
backend apiserverbackend
    mode tcp
    option httpchk
    http-check send meth GET uri /healthz
    http-check expect status 200
    default-server check check-ssl verify none inter 1s fall 3 on-marked-down shutdown-sessions
    server cp-1 10.0.0.11:6443
    server cp-2 10.0.0.12:6443 inter 2s
    server cp-3 10.0.0.13:6443
`;

const findingsIn = (text: string, ...confs: readonly string[]) =>
  applyRules({
    balancers: [readHaproxyFile({ file: 'haproxy.cfg', text })],
    vrrp: readKeepalivedConfFiles(
      confs.map((conf) => ({ text: conf, host: 'cp-1', address: '10.0.0.11', file: 'keepalived.conf' })),
    ).vrrp,
  });
const idsIn = (text: string, ...confs: readonly string[]): readonly string[] =>
  findingsIn(text, ...confs)
    .findings.filter(({ where }) => where.startsWith('haproxy.cfg'))
    .map(({ severity, id }) => `${severity} ${id}`);

test('a good configuration has no findings', () => {
  expect(findingsIn(GOOD)).toMatchObject({ findings: [], files: ['haproxy.cfg'] });
});

test.each([
  ['uri /healthz', 'uri /readyz', undefined],
  ['default-server check ', 'default-server ', 'weakness balancer-without-check'],
  ['cp-2 10.0.0.12:6443', 'cp-2 10.0.0.12:6443 no-check', 'weakness balancer-without-check'],
  ['check-ssl verify none', '', 'mistake balancer-check-without-tls'],
  ['option httpchk', '', 'weakness balancer-checks-port-only'],
  ['option httpchk', 'option tcp-check', 'weakness balancer-checks-port-only'],
  ['status 200', 'rstatus ^[245]', 'weakness balancer-checks-port-only'],
  ['status 200', 'status 401', 'weakness balancer-checks-port-only'],
  ['status 200', 'status 200,401', undefined],
  ['    http-check send meth GET uri /healthz\n', '', 'mistake balancer-check-refused'],
  ['meth GET uri /healthz', 'meth HEAD uri /healthz', 'mistake balancer-check-refused'],
  ['uri /healthz', 'uri /healthz/etcd', 'mistake balancer-check-refused'],
  ['uri /healthz', 'uri /healthz ver HTTP/1.1', 'mistake balancer-check-refused'],
  ['uri /healthz', 'uri /healthz ver HTTP/1.1 hdr Host kubernetes', undefined],
  ['uri /healthz', 'uri /api hdr Authorization "Bearer 1"', undefined],
  [
    'http-check expect',
    'option ssl-hello-chk\n    http-check expect',
    'mistake balancer-check-encrypted-twice',
  ],
  ['inter 2s', 'inter 4000', 'weakness balancer-notices-late'],
  ['timeout check 2s', 'timeout check 10s', 'note balancer-notices-late'],
  ['on-marked-down shutdown-sessions', '', 'note balancer-keeps-sessions'],
  ['timeout server 35s', 'timeout server 30s', 'weakness balancer-cuts-idle'],
  ['timeout client 35s', 'timeout client 20000', 'weakness balancer-cuts-idle'],
  ['backend\n    mode tcp', 'backend', 'mistake balancer-speaks-http'],
  ['10.0.0.11:6443', '10.0.0.11:6443 send-proxy', 'mistake balancer-sends-proxy-header'],
  ['check-ssl', 'check-ssl port 9000', undefined],
  ['inter 1s', 'inter "${INTERVAL}"', 'note not-read'],
])('"%s" replaced by "%s": %s', (before, after, finding) => {
  expect(GOOD).toContain(before);
  expect(idsIn(GOOD.replace(before, after))).toEqual(finding === undefined ? [] : [finding]);
});

test('http-check rules of a backend replace the request of its defaults section', () => {
  const text = GOOD.replace('mode http', 'mode http\n    option httpchk GET /healthz')
    .replace('    option httpchk\n', '')
    .replace('    http-check send meth GET uri /healthz\n', '');
  expect(idsIn(text)).toEqual(['mistake balancer-check-without-request']);
  expect(idsIn(text.replace('    http-check expect status 200\n', ''))).toEqual([]);
  expect(idsIn(text.replace('expect status 200', 'connect ssl'))).toEqual([
    'mistake balancer-check-without-request',
  ]);
});

describe('only backends that serve the API are checked', () => {
  const backend = (name: string, server: string): string => `backend ${name}\n  server a ${server}\n`;

  test.each([
    ['lb', '10.0.0.11:6443', true],
    ['lb', '10.0.0.11:16443', true],
    ['atomic-openshift-api', '10.0.0.11:8443', true],
    ['k8s-masters', '10.0.0.11:443', true],
    ['apiserverbackend', '"${ADDRESS}:${PORT}"', true],
    ['ingress', '10.0.0.21:443', false],
    ['api_servers', '10.0.0.21:3000', false],
    ['api-server-22623', '10.0.0.11:22623', false],
    ['k8s-dashboard-api', '10.0.0.11:8443', false],
    ['k0s-api-join', '10.0.0.11:9443', false],
  ])('%s with %s: %s', (name, server, isApi) => {
    const { findings, files } = findingsIn(backend(name, server));
    expect(findings.some(({ id }) => id === 'balancer-without-check')).toBe(isApi);
    expect(files).toEqual(isApi ? ['haproxy.cfg'] : []);
  });

  test.each([
    [
      'a frontend with port 6443',
      'frontend in\n bind :6443\n use_backend lb\nbackend lb\n server a 10.0.0.11:443\n server b 10.0.0.12:443\n',
    ],
    ['a server without a port', 'listen lb\n bind 10.0.0.1:6443\n server a 10.0.0.11\n server b 10.0.0.12\n'],
    [
      'a check of /readyz',
      'backend lb\n option httpchk GET /readyz\n server a 10.0.0.11:443\n server b 10.0.0.12:443 check check-ssl verify none\n',
    ],
  ])('%s identifies it', (_, text) => {
    expect(idsIn(text)).toContain('weakness balancer-without-check');
  });

  test('servers in a peers section are no backend', () => {
    expect(findingsIn('peers lb\n  server lb1 10.0.0.1:6443\n')).toMatchObject({ findings: [], files: [] });
  });
});

describe('a keepalived that does not notice when HAProxy is down', () => {
  const conf = (script: string): string => `vrrp_script check {
  script "${script}"
}
vrrp_instance haproxy_vip {
  virtual_router_id 51
  track_script { check }
}`;

  test.each([
    ['curl -fk https://127.0.0.1:6443/healthz', true],
    ['curl -fk https://127.0.0.1:8443/', false],
    ['/usr/bin/killall -0 haproxy', false],
    ['/usr/bin/timeout 2 /usr/local/bin/check_lb.sh', false],
  ])('%s: %s', (script, isReported) => {
    expect(idsIn(GOOD, conf(script))).toEqual(isReported ? ['weakness check-ignores-balancer'] : []);
  });

  test('is not reported if it tracks the process', () => {
    const tracking = conf('curl -fk https://127.0.0.1:6443/healthz').replace(
      /}$/,
      '  track_process { lb }\n}',
    );
    expect(idsIn(GOOD, `vrrp_track_process lb {\n  process haproxy\n}\n${tracking}`)).toEqual([]);
  });

  test('needs a backend that serves the API', () => {
    const other = GOOD.replaceAll('6443', '3306').replaceAll('apiserver', 'database');
    expect(idsIn(other, conf('curl -f http://127.0.0.1/'))).toEqual([]);
  });
});
