import { expect, test } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import type { VipHostState } from '../../domain/snapshot.ts';
import { readVipCandidateStates } from './holders.ts';

const { topology: reference } = loadTopology();
const balancer = { noticeMs: 3000, port: 8443 };
const topology = { ...reference, cluster: { ...reference.cluster, balancer } };
const STANDBY = '10-10-102-92.master';

const conf = (weight: number, address = topology.vip.address): string => `vrrp_script check {
  script "/bin/true"
  weight ${weight}
}
vrrp_instance API {
  interface eth0
  virtual_router_id 51
  priority 140
  virtual_ipaddress {
    ${address}
  }
  track_script {
    check
  }
}`;

/** As keepalived 2.2.7 writes them. */
const STARTED = '(API) Entering BACKUP STATE (init)\nVRRP_Script(check) succeeded\n';
const FAILED = `${STARTED}VRRP_Script(check) failed (exited with status 1)\n`;

const HEALTHY = {
  processes: '41 (keepalived) S 1 41\n42 (keepalived) S 41 41\n',
  'keepalived.conf': conf(-30),
  log: STARTED,
  proxy: '0\n',
  sockets: '00000000:20FB\n',
};

async function standbyWith(changes: Partial<typeof HEALTHY>): Promise<VipHostState | undefined> {
  const read = (host: string) =>
    Promise.resolve(new Map(Object.entries({ ...HEALTHY, ...(host === STANDBY && changes) })));
  return (await readVipCandidateStates({ topology, read })).find(({ host }) => host === STANDBY);
}

test.each([
  ['nothing is wrong', {}],
  ['its log has been rotated', { log: '' }],
  ['its check succeeds again', { log: `${FAILED}(API) Entering FAULT STATE\n${STARTED}` }],
  ['its proxy listens only on the VIP', { proxy: '7\n', sockets: '15660A0A:20FB\n' }],
])('a standby is healthy if %s', async (_what, changes) => {
  expect(await standbyWith(changes)).toEqual({
    ...{ host: STANDBY, holds: false, isCandidate: true, priority: 140, health: 'healthy' },
  });
});

test.each([
  [{ processes: '' }, 'does not run keepalived'],
  [{ processes: '41 (keepalived) S 1 41\n42 (keepalived) T 41 41\n' }, 'has a keepalived that is paused'],
  [{ 'keepalived.conf': conf(-30, '10.10.102.22') }, 'does not have the VIP in its keepalived.conf'],
  [{ log: `${STARTED}(API) Entering FAULT STATE\n` }, 'has keepalived in the state FAULT'],
  [{ log: FAILED, 'keepalived.conf': conf(0) }, "fails keepalived's check check"],
])('a standby takes no part in the election: %#', async (changes, broken) => {
  expect(await standbyWith(changes)).toMatchObject({ isCandidate: false, health: { broken } });
});

test.each([
  [{ log: FAILED }, 110, "fails keepalived's check check"],
  [{ proxy: '7\n', sockets: '00000000:192B\n' }, 140, 'has no proxy on port 8443'],
  [{ proxy: '35\n' }, 140, 'has a proxy on port 8443 that reaches no apiserver'],
])('a standby can win the election, but is broken: %#', async (changes, priority, broken) => {
  expect(await standbyWith(changes)).toMatchObject({ isCandidate: true, priority, health: { broken } });
});
