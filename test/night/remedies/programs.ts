// A real apiserver, and the real programs in front of it, in the namespaces that test/night/isolated.ts has prepared.
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { readClusterFiles } from '../../../harness/config/cluster-files.ts';
import { OWN_HOST_MARKER } from '../../../harness/config/kube-vip/manifests.ts';
import { DEFAULT_ETCD_TIMING_FLAGS } from '../../../harness/model/kube-vip-settings.ts';
import { signalProcess } from '../../../harness/util/processes/own-process.ts';
import { programPath } from '../programs.ts';
import { type Files, HOST, VIP, written } from '../../no-lab/unit/advice/files.ts';
import { CLIENT_PEM } from '../../no-lab/unit/advice/remedies.ts';

export const PROGRAMS = process.env.HOLDFAST_TEST_PROGRAMS;
if (PROGRAMS === undefined || networkInterfaces()['eth0']?.[0]?.address !== HOST)
  throw new Error('these tests change /etc and the network; start them with npm run test:night');

const SERVER_PEM = '/run/server.pem';
const ACCOUNT = '/run/secrets/kubernetes.io/serviceaccount';
export const TOKEN = 'of-the-test';

export interface Running {
  readonly child: ChildProcess;
  readonly log: () => string;
  readonly stop: () => Promise<void>;
}

export function start([program = '', ...words]: readonly string[], env?: Record<string, string>): Running {
  const child = spawn(program, words, { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = once(child, 'close');
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (log += String(text)));
  const stop = async (): Promise<void> => {
    if (child.pid !== undefined) signalProcess(-child.pid, 'SIGKILL');
    await ended;
  };
  return { child, log: () => log, stop };
}

/** @returns whether it came true in time */
export async function within(seconds: number, isTrue: () => boolean): Promise<boolean> {
  const untilMs = performance.now() + 1000 * seconds;
  while (!isTrue() && performance.now() < untilMs) await sleep(200);
  return isTrue();
}

export function answers(server: string, path = '/readyz', ...flags: readonly string[]): boolean {
  return (
    spawnSync('curl', [
      '-fsk',
      '-m',
      '2',
      '--noproxy',
      '*',
      '--oauth2-bearer',
      TOKEN,
      ...flags,
      `https://${server}${path}`,
    ]).status === 0
  );
}

export function hasVip(): boolean {
  return networkInterfaces()['eth0']?.some(({ address }) => address === VIP) === true;
}

/** Its certificate has the names that kubeadm gives it: not 127.0.0.1. The client's certificate has no rights of its own. */
export async function startApiserver(isAnonymous: boolean): Promise<Running> {
  for (const path of [SERVER_PEM, CLIENT_PEM]) {
    const names = `subjectAltName=DNS:kubernetes,IP:${HOST},IP:${VIP}`;
    const pem = execFileSync(
      'openssl',
      `req -x509 -newkey rsa:2048 -nodes -subj /CN=${basename(path)} -addext ${names} -keyout -`.split(' '),
      { stdio: 'pipe' },
    );
    writeFileSync(path, pem);
  }
  writeFileSync('/run/tokens', `${TOKEN},admin,1,system:masters\n`);
  writeFileSync('/etc/hosts', '127.0.0.1 localhost\n');
  // The times of RKE2, k3s and kubespray, changed as the cause kube-vip-misses-renewal advises.
  const times = ['--heartbeat-interval=500', '--election-timeout=5000', ...DEFAULT_ETCD_TIMING_FLAGS];
  const etcd = start([`${PROGRAMS}/etcd`, '--data-dir', mkdtempSync('/run/etcd-'), ...times]);
  const files = ['tls-cert', 'tls-private-key', 'service-account-key', 'service-account-signing-key'].map(
    (name) => `--${name}-file=${SERVER_PEM}`,
  );
  const apiserver = start([
    ...[
      `${PROGRAMS}/kube-apiserver`,
      ...files,
      `--client-ca-file=${CLIENT_PEM}`,
      '--token-auth-file=/run/tokens',
    ],
    ...[
      '--etcd-servers=http://127.0.0.1:2379',
      '--service-account-issuer=test',
      `--advertise-address=${HOST}`,
    ],
    ...['--authorization-mode=RBAC', `--anonymous-auth=${String(isAnonymous)}`],
  ]);
  if (!(await within(90, () => answers(`${HOST}:6443`)))) throw new Error(apiserver.log());
  return { ...apiserver, stop: () => apiserver.stop().then(etcd.stop) };
}

/** Until the test ends. */
function startForTest(...started: Parameters<typeof start>): Running {
  const running = start(...started);
  onTestFinished(async () => {
    await running.stop();
    spawnSync('ip', ['address', 'del', `${VIP}/32`, 'dev', 'eth0']);
  });
  return running;
}

export function startHaproxy(text: string): Running {
  return startForTest([
    'haproxy',
    '-db',
    '-f',
    ...written({ 'haproxy.cfg': text.replace('defaults\n', 'defaults\n  option log-health-checks\n') }),
  ]);
}

export function startKeepalived(text: string): Running {
  const [path = ''] = written({ 'keepalived.conf': text });
  return startForTest(
    ['/usr/sbin/keepalived', '-nlGP', '-f', path, '-p', `${path}.pid`, '-r', `${path}.vrrp`],
    {},
  );
}

/** With what kubelet would give its pod. As with kubeadm, kubeconfigs name the VIP. */
export function startKubeVip(files: Files): Running {
  const [manifest] = readClusterFiles(written(files)).kubeVip;
  if (!manifest) throw new Error('no manifest');
  const { settings, mounts = {}, aliases, isStatic } = manifest;
  answers(
    `${HOST}:6443`,
    '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/plndr-cp-lock',
    '-X',
    'DELETE',
  );
  for (const folder of ['/etc/kubernetes', ACCOUNT]) {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
  }
  const kubeconfig = {
    clusters: [
      { name: 'c', cluster: { server: `https://${VIP}:6443`, 'certificate-authority': SERVER_PEM } },
    ],
    users: [{ name: 'u', user: { token: TOKEN } }],
    contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'x',
  };
  for (const path of Object.keys(mounts)) writeFileSync(path, JSON.stringify(kubeconfig));
  if (!isStatic) writeFileSync(`${ACCOUNT}/token`, TOKEN);
  writeFileSync(`${ACCOUNT}/ca.crt`, readFileSync(SERVER_PEM));
  writeFileSync(
    '/etc/hosts',
    Object.entries({ localhost: '127.0.0.1', ...aliases })
      .map(([name, address]) => `${address} ${name}\n`)
      .join(''),
  );
  const own = Object.entries(settings).map(([name, value]) => [name, value.replace(OWN_HOST_MARKER, HOST)]);
  const env = {
    KUBERNETES_SERVICE_HOST: HOST,
    KUBERNETES_SERVICE_PORT: '6443',
    vip_interface: 'eth0',
    HOME: '/run',
  };
  return startForTest([programPath('kube-vip') ?? '', 'manager'], { ...env, ...Object.fromEntries(own) });
}
