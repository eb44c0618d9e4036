import { expect, test } from 'vitest';
import { findApiBalancer } from './balancer.ts';
import { parseHaproxyCfg } from './haproxy-cfg.ts';

const cfg = (checks: string, options = ''): string => `defaults
  timeout connect 1s
  timeout check 5s
listen apiserver
  bind :8443
  ${checks}
  server cp-1 10.0.0.1:6443 check inter 2s fall 3 ${options}
`;

test.each<[string, string, string, number | 'never']>([
  ['a request', 'option httpchk GET /readyz', 'check-ssl verify none', 21_000],
  ['a TLS handshake', '', 'check-ssl verify none', 21_000],
  ['a TLS hello', 'option ssl-hello-chk', '', 21_000],
  ['a connection', '', '', 'never'],
])('a check by %s notices a hung apiserver', (_, checks, options, hungMs) => {
  expect(findApiBalancer(parseHaproxyCfg(cfg(checks, options)).backends)).toEqual({
    port: 8443,
    noticeMs: 9_000,
    hungMs,
    keepsSessions: true,
  });
});

test('on-marked-down shutdown-sessions ends the sessions to a lost server', () => {
  const { backends } = parseHaproxyCfg(cfg('', 'on-marked-down shutdown-sessions'));
  expect(findApiBalancer(backends)).not.toHaveProperty('keepsSessions');
});

test('a server without a check is never noticed', () => {
  const unchecked = cfg('').replace('check inter', 'inter');
  expect(findApiBalancer(parseHaproxyCfg(unchecked).backends)).toMatchObject({
    noticeMs: 'never',
    hungMs: 'never',
  });
});
