// Real apiservers with one etcd on loopback, and a relay in front of them, in the namespaces of test/night/isolated.ts.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { HOST } from '../../no-lab/unit/advice/files.ts';
import { answers, PROGRAMS, type Running, start, TOKEN, within } from '../remedies/programs.ts';

export const FOLDER = mkdtempSync('/run/watch-');
export const PEM = `${FOLDER}/own.pem`;

export function startEtcd(): Running {
  const request =
    'req -x509 -newkey rsa:2048 -nodes -subj /CN=owner -addext subjectAltName=DNS:kubernetes,IP:127.0.0.1 -keyout -';
  writeFileSync(PEM, execFileSync('openssl', request.split(' '), { stdio: 'pipe' }));
  writeFileSync('/etc/hosts', '127.0.0.1 localhost\n');
  return start([`${PROGRAMS}/etcd`, '--data-dir', `${FOLDER}/etcd`]);
}

/** @param users who log in with their names as tokens */
export async function startApiserver(
  port: number,
  users: readonly string[],
  ...flags: readonly string[]
): Promise<Running> {
  const tokens = `${FOLDER}/tokens-${port}`;
  writeFileSync(
    tokens,
    [`${TOKEN},admin,1,system:masters`, ...users.map((name) => `${name},${name},${name}`)].join('\n'),
  );
  const files = [
    'tls-cert',
    'tls-private-key',
    'service-account-key',
    'service-account-signing-key',
    'client-ca',
  ];
  const running = start([
    ...[
      `${PROGRAMS}/kube-apiserver`,
      ...files.map((name) => `--${name}-file=${PEM}`),
      `--token-auth-file=${tokens}`,
    ],
    ...['--etcd-servers=http://127.0.0.1:2379', '--service-account-issuer=test', '--authorization-mode=RBAC'],
    ...[`--secure-port=${port}`, `--advertise-address=${HOST}`, '--endpoint-reconciler-type=none', ...flags],
  ]);
  if (!(await within(90, () => answers(`127.0.0.1:${port}`)))) throw new Error(running.log());
  return running;
}

export interface Relay {
  readonly url: string;
  /** Where new connections go, in turn. */
  ports: readonly number[];
}

/** Until the test ends. The first bytes of a connection take a round trip more, like those after the handshake of TCP. */
export async function startRelay(ports: readonly number[], roundTripMs = 0): Promise<Relay> {
  let turn = 0;
  const pass = (from: Socket, to: Socket): void => {
    const later = (work: () => void): unknown => setTimeout(work, roundTripMs / 2);
    from.on('data', (data) => later(() => to.write(data))).on('close', () => later(() => to.end()));
    if (from.destroyed) to.end();
  };
  const server = createServer({ noDelay: true }, (client) => {
    client.on('error', () => undefined);
    setTimeout(() => {
      const port = relay.ports[turn++ % relay.ports.length] ?? 0;
      const backend = connect({ host: '127.0.0.1', port, noDelay: true }).on('error', () => undefined);
      pass(client, backend);
      pass(backend, client);
    }, roundTripMs);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const relay: Relay = { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, ports };
  return relay;
}

export function kubeconfigText(
  server: string,
  user: string,
  cluster = `certificate-authority: ${PEM}`,
): string {
  return `apiVersion: v1
kind: Config
current-context: c
clusters: [{name: c, cluster: {server: "${server}", ${cluster}}}]
users: [{name: u, user: {${user}}}]
contexts:
- {name: c, context: {cluster: c, user: u, namespace: team}}
`;
}

export function stored(content: string | Buffer): string {
  writeFileSync(`${FOLDER}/kubeconfig`, content);
  return `${FOLDER}/kubeconfig`;
}

export function kubectl(kubeconfig: string, words: string): string {
  return execFileSync(
    `${PROGRAMS}/kubectl`,
    [`--kubeconfig=${kubeconfig}`, `--cache-dir=${FOLDER}/cache`, ...words.split(' ')],
    { encoding: 'utf8' },
  );
}

/** A real controller-manager, without which a deleted namespace stays. @returns what ends it */
export function finalizeNamespaces(server: string): Running['stop'] {
  const kubeconfig = `${FOLDER}/controller`;
  writeFileSync(kubeconfig, kubeconfigText(server, `token: ${TOKEN}`));
  const flags = [
    `--kubeconfig=${kubeconfig}`,
    '--controllers=namespace',
    '--leader-elect=false',
    '--secure-port=0',
  ];
  return start([`${PROGRAMS}/kube-controller-manager`, ...flags]).stop;
}
