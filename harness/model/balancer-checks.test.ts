import { describe, expect, test } from 'vitest';
import { designOf } from '../advise/predict.ts';
import { parseKeepalivedConf } from '../config/keepalived/keepalived-conf.ts';
import { loadTopology } from '../config/read-topology.ts';
import { type HostPlan, vipCandidateHosts } from '../domain/description.ts';
import { describePlan } from '../domain/topology/topology.ts';
import type { FaultEffect } from '../record/events.ts';
import { balancerCheckKind } from './balancer-checks.ts';
import { impact } from './impact.ts';
import type { CapabilityPrediction } from './prediction.ts';

const SCRIPT = { name: 'check', weight: 0, intervalS: 1, timeoutS: 1, fall: 1, rise: 1 };
const HAPROXY = { program: 'haproxy', ports: [8443], isOtherPort: (port: number) => port === 6443 } as const;

test.each([
  ['curl -fk https://127.0.0.1:8443/readyz', 'answer'],
  ['/usr/bin/wget -qO- --no-check-certificate https://localhost:8443/readyz', 'answer'],
  ['curl -k https://127.0.0.1:8443/', 'request'],
  ['nc -z -w 1 127.0.0.1 8443', 'connection'],
  ["/bin/bash -c '</dev/tcp/127.0.0.1/8443'", 'connection'],
  ['/usr/bin/killall -0 haproxy', 'process'],
  ['systemctl is-active --quiet haproxy', 'process'],
  ['curl -fk https://127.0.0.1:6443/readyz', 'nothing'],
  ['pgrep kube-apiserver', 'nothing'],
  ['curl -f http://127.0.0.1:8404/alive', 'unknown'],
  ['curl -fk https://10.0.0.10:8443/readyz', 'unknown'],
  ['/usr/local/bin/a-program', 'unknown'],
])('the command %s learns: %s', (command, kind) => {
  expect(balancerCheckKind({ ...SCRIPT, command }, HAPROXY)).toBe(kind);
});

test.each([
  ['PORT=8443\ncurl -fk "https://localhost:${PORT}/readyz"', 'answer'],
  ['curl -fk https://localhost:$1/readyz', 'answer'],
  ['code=$(curl -sk -w %{http_code} https://localhost:8443/readyz)\n[ "$code" = 200 ]', 'request'],
  [
    '# haproxy on 8443\ncurl -fk https://localhost:6443/ || echo "haproxy on localhost:8443 is down"',
    'nothing',
  ],
  [
    'fail() {\n  echo "$*" >&2\n  exit 1\n}\ncurl -fk https://localhost:6443/ || fail "no answer on 8443"',
    'nothing',
  ],
  ['. /etc/default/check\ncurl -fk https://localhost:6443/', 'unknown'],
  ['curl -fk "$URL"', 'unknown'],
  ['pidof haproxy || systemctl restart haproxy', 'unknown'],
])('the script %j learns: %s', (text, kind) => {
  const script = {
    ...SCRIPT,
    command: '/etc/keepalived/check_haproxy.sh 8443',
    content: `#!/bin/sh\n${text}\n`,
  };
  expect(balancerCheckKind(script, HAPROXY)).toBe(kind);
});

const { topology: STACKED } = loadTopology('stacked');

test('nginx on the next holder notices a lost host only after the takeover', () => {
  const lose = (program: 'haproxy' | 'nginx'): number | undefined => {
    const design = describePlan({ ...STACKED, balancer: { program, port: 8443, noticeMs: 5_000 } });
    const hostsDown = design.hosts.slice(0, 1).map(({ name }) => name);
    return impact({ design, vrrp: designOf(design).instances }, [{ hostsDown }], ['api'])[0]?.transitionMs;
  };
  expect(lose('haproxy')).toBe(5_000);
  expect(lose('nginx')).toBeCloseTo(8_879, 0);
});

const BALANCERS = [1, 2].map((index): HostPlan => ({
  name: `lb-${index}`,
  address: `10.10.102.8${index}`,
  roles: ['balancer'],
}));

describe.each([
  ['the control-plane nodes', STACKED.hosts],
  ['separate hosts', [...BALANCERS, ...STACKED.hosts]],
])('with the balancer on %s', (_, hosts) => {
  const design = describePlan({ ...STACKED, hosts, balancer: { port: 8443, noticeMs: 3_000 } });
  const [holder = '', standby = ''] = vipCandidateHosts(design).map(({ name }) => name);
  const script = (command: string): string =>
    `vrrp_script check {\n script "${command}"\n interval 2\n fall 2\n weight -30\n}`;
  const lose = (host: string, how: 'stopped' | 'paused'): FaultEffect => ({
    processesDown: [{ host, process: 'haproxy', how }],
  });

  function predict(check: string, effect: FaultEffect): CapabilityPrediction | undefined {
    const tracked = check.startsWith('vrrp_script') ? 'track_script' : 'track_process';
    const vrrp = vipCandidateHosts(design).flatMap(({ name: host, address }, index) =>
      parseKeepalivedConf(
        `${check}\nvrrp_instance VI {\n interface eth0\n virtual_router_id 1\n priority ${128 - 10 * index}\n` +
          ` virtual_ipaddress {\n ${design.vip.address}\n }\n ${tracked} {\n check\n }\n}\n`,
        { host, address, file: 'keepalived.conf' },
      ),
    );
    return impact({ design, vrrp, holder }, [effect], ['api'])[0];
  }

  const REQUEST = script('curl -fk https://127.0.0.1:8443/readyz');
  const TRACKED = 'vrrp_track_process check {\n process haproxy\n delay 2\n}';

  test.each([
    [REQUEST, 'stopped', 'check script (interval × fall + timeout)', 6_000],
    [REQUEST, 'paused', 'hung check script (interval + 2 × interval × (fall − 1) + timeout)', 8_000],
    [script('killall -0 haproxy'), 'stopped', 'check script (interval × fall + timeout)', 6_000],
    [TRACKED, 'stopped', 'tracked process (delay + 1 s)', 3_000],
  ] as const)('%j moves the VIP from a %s balancer', (check, how, name, ms) => {
    const api = predict(check, lose(holder, how));
    expect(api?.works).toBe(true);
    expect(api?.terms[0]).toMatchObject({ name, ms });
  });

  test.each([
    [script('curl -fk https://127.0.0.1:6443/readyz'), 'stopped'],
    [script('killall -0 haproxy'), 'paused'],
    [script('nc -z localhost 8443'), 'paused'],
    [TRACKED, 'paused'],
  ] as const)('%j leaves the VIP with a %s balancer, which the design must avoid', (check, how) => {
    expect(predict(check, lose(holder, how))).toMatchObject({ works: false, isAvoidable: true });
  });

  test('the balancer of a standby does not matter', () => {
    expect(predict(REQUEST, lose(standby, 'stopped'))?.expected).toBe('must-not-fail');
  });

  test('a killed balancer that no check notices has a limit, because its supervisor restarts it', () => {
    const killed = { host: holder, process: 'haproxy', how: 'killed', comesBack: true } as const;
    const api = predict(script('pgrep kubelet'), { processesDown: [killed] });
    expect(api).toMatchObject({ works: undefined, atWorst: { kind: 'unknown' } });
  });
});
