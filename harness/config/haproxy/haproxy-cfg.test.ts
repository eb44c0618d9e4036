import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseHaproxyCfg } from './haproxy-cfg.ts';

const only = (text: string) => {
  const { backends } = parseHaproxyCfg(text);
  expect(backends).toHaveLength(1);
  return backends[0];
};
/** The first server of a backend with these lines. */
const serverIn = (...lines: readonly string[]) => only(['backend b', ...lines].join('\n'))?.servers[0];

describe('defaults', () => {
  const DEFAULTS = `defaults
  mode http
  timeout server 1s
defaults tcp
  mode tcp
defaults slow from tcp
  timeout server 1h
`;

  test.each([
    ['backend b', { mode: 'tcp', idleMs: 3_600_000 }],
    ['backend b from tcp', { mode: 'tcp', idleMs: Infinity }],
    ['backend b from slow', { mode: 'tcp', idleMs: 3_600_000 }],
    ['defaults\nbackend b', { mode: 'tcp', idleMs: Infinity }],
  ])('%s', (section, expected) => {
    expect(only(`${DEFAULTS}${section}\n  server a 10.0.0.1\n`)).toMatchObject(expected);
  });
});

// Each state was compared with that of HAProxy 2.6.12.
describe('servers', () => {
  test.each([
    [['server a :1 check'], true],
    [['server a :1'], false],
    [['server a :1 cookie check'], false],
    [['server a :1 agent-check agent-port 2'], false],
    [['default-server check', 'server a :1'], true],
    [['server a :1', 'default-server check'], false],
    [['default-server check', 'server a :1 no-check'], false],
    [['default-server no-check', 'server a :1 check'], true],
    [['server-template a 3 masters:1 check'], true],
    [['server a :1 track b', 'server b :2 track c/d', 'backend c', 'server d :3 check'], true],
    [['server a :1 track b', 'server b :2 track a'], false],
  ])('%j: checked %s', (lines, isChecked) => {
    expect(parseHaproxyCfg(['backend b', ...lines].join('\n')).backends[0]?.servers[0]).toMatchObject({
      isChecked,
    });
  });

  test.each([
    ['check-ssl', true],
    ['ssl', true],
    ['ssl no-check-ssl', false],
    ['ssl port 6443', false],
    ['check-ssl port 6443', true],
    ['', false],
  ])('check %s: with TLS %s', (options, checksTls) => {
    expect(serverIn(`server a :6443 check ${options}`)).toMatchObject({
      checksTls,
      isCheckedElsewhere: false,
    });
  });

  test('are left out when disabled', () => {
    expect(
      only('backend b\n server a :1 disabled\n server b :1\nbackend c\n disabled\n server a :1')?.servers,
    ).toMatchObject([{ name: 'b' }]);
  });

  // kubeadm's guide: 12 s for a silent host, 36 s for a hanging apiserver.
  test.each([
    [['timeout connect 5s', 'timeout check 10s', 'server a :1 check'], 12_000, 36_000],
    [['timeout connect 500', 'timeout check 10s', 'server a :1 check'], 7_500, 36_000],
    [['server a :1 check inter 1s fall 2 fastinter 500ms'], 3_500, 3_500],
  ])('%j: noticed after %i and %i ms', (lines, silentMs, hungMs) => {
    expect(serverIn(...lines)).toMatchObject({ silentMs, hungMs });
  });
});

describe('idle connections', () => {
  const frontend = 'frontend f\n default_backend b\n timeout client 20s\nbackend b\n server a :1\n';

  test.each([
    ['timeout server 1m', 20_000],
    ['timeout server 10', 10],
    ['timeout tunnel 2d', 172_800_000],
    ['timeout server 1m\n timeout tunnel 0', 20_000],
    ['mode http\n timeout tunnel 1h', 20_000],
  ])('%s: %i ms', (setting, idleMs) => {
    expect(only(`${frontend} ${setting}\n`)).toMatchObject({ idleMs });
  });
});

test('a backend knows where clients connect', () => {
  const text = `frontend f
  bind 10.0.0.1:8443,[::]:9443 ssl
  use_backend b if TRUE
listen b :6999
  bind :7000-7002
  server a :1
`;
  expect(only(text)?.frontends).toMatchObject([
    { name: 'f', ports: [8443, 9443], binds: [{ address: '10.0.0.1' }, { address: '' }] },
    { name: 'b', ports: [6999, 7000] },
  ]);
});

// Each request was compared with what HAProxy 2.6.12 sends.
describe('HTTP checks', () => {
  const CHECKED = { method: 'GET', path: '/a', version: 'HTTP/1.0', headers: [] };

  test.each([
    [['option httpchk'], { ...CHECKED, method: 'OPTIONS', path: '/' }],
    [['option httpchk /a'], { ...CHECKED, method: 'OPTIONS' }],
    [['option httpchk GET /a'], CHECKED],
    [['option httpchk GET /a', 'option httpchk'], { ...CHECKED, method: 'OPTIONS', path: '/' }],
    [['option httpchk', 'http-check send meth GET uri /a'], CHECKED],
    [['http-check send meth GET uri /a', 'option httpchk'], CHECKED],
    [['option httpchk GET /b', 'http-check send uri /a'], CHECKED],
    [
      ['option httpchk GET /a HTTP/1.1', 'http-check send hdr Host x'],
      { ...CHECKED, version: 'HTTP/1.1', headers: ['host'] },
    ],
    [
      [String.raw`option httpchk GET /a HTTP/1.1\r\nHost:\ x`],
      { ...CHECKED, version: 'HTTP/1.1', headers: ['host'] },
    ],
    [
      [
        'option tcp-check',
        String.raw`tcp-check send GET\ /a\ HTTP/1.0\r\n\r\n`,
        'tcp-check expect string ok',
      ],
      CHECKED,
    ],
  ])('%j', (lines, request) => {
    expect(only(['backend b', 'server a :1 check', ...lines].join('\n'))?.check.request).toEqual(request);
  });

  test.each([
    [['option httpchk', 'option ssl-hello-chk'], 'hello'],
    [['option httpchk', 'option tcp-check'], 'connection'],
    [['http-check send uri /a'], 'connection'],
    [['tcp-check send x', 'tcp-check expect string y'], 'connection'],
    [['option mysql-check'], 'other'],
    [['option ssl-hello-chk', 'option httpchk'], 'http'],
  ])('%j: %s', (lines, kind) => {
    expect(only(['backend b', 'server a :1 check', ...lines].join('\n'))?.check.kind).toBe(kind);
  });

  test.each([
    ['', [200, 301]],
    ['status 200', [200]],
    ['status 200-299,403', [200, 403]],
    ['! status 403', [200, 301, 500]],
    ['rstatus ^[23]', [200, 301]],
    ['comment x ! rstatus ^5', [200, 301, 403]],
    ['rstatus (?i)x', []],
  ])('expect %s: %j', (expected, accepted) => {
    const rule = expected === '' ? '' : `http-check expect ${expected}`;
    const check = only(`backend b\n server a :1 check\n option httpchk\n ${rule}\n`)?.check;
    expect([200, 301, 403, 500].filter((status) => check?.accepts.includes(status))).toEqual(accepted);
  });
});

test('layout does not matter', async () => {
  const lines = [
    'defaults',
    'mode tcp',
    'listen b',
    'bind :8443',
    'option httpchk GET /a',
    'server a 10.0.0.1:6443 check',
  ];
  const expected = parseHaproxyCfg(lines.join('\n'));
  const space = fc.constantFrom('', ' ', '\t', '    ');
  const comment = fc.constantFrom('', ' # server b :1', '#"');
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(space, comment), { minLength: 6, maxLength: 6 }),
      fc.constantFrom('\n', '\r\n'),
      (style, end) => {
        const text = lines
          .map((line, at) => `${style[at]?.[0]}${line.replaceAll(' ', '  ')}${style[at]?.[1]}`)
          .join(end);
        expect(JSON.stringify(parseHaproxyCfg(text))).toBe(JSON.stringify(expected));
      },
    ),
  );
});
