// The laptop of docs/without.md: it reaches only the balancer of a lab, and has the rights and the script that the manual lists.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import { parse } from 'yaml';
import { provideUserPrograms } from './user-programs.ts';

export interface Laptop {
  /** Runs a shell script in the laptop's folder. Its output is also kept there, in output.log. */
  readonly run: (script: string) => Promise<{ readonly exitCode: unknown; readonly output: string }>;
  readonly write: (name: string, content: string) => void;
  readonly close: () => void;
}

interface LabKubeconfig {
  readonly clusters: [{ cluster: { server: string; 'proxy-url': string } }];
  readonly users: [{ user: object }];
}

/** Returns the code block of the manual that begins with this line. */
export function blockOfManual(firstLine: string): string {
  const blocks = readFileSync('docs/without.md', 'utf8').split(/^```\w*\n/m);
  const block = blocks.find((one) => one.startsWith(`${firstLine}\n`));
  if (block === undefined) throw new Error(`docs/without.md has no block that begins with ${firstLine}`);
  return block;
}

/** @param stateFolder the folder of the lab, which the laptop's reboot command needs to cut the power of a host */
export async function openLaptop(stateFolder: string, adminKubeconfig: string): Promise<Laptop> {
  const folder = join(stateFolder, 'laptop');
  mkdirSync(folder);
  await provideUserPrograms(stateFolder);
  const write: Laptop['write'] = (name, content) =>
    writeFileSync(join(folder, name), content, { mode: 0o700 });
  const run: Laptop['run'] = async (script) => {
    const env = {
      ...process.env,
      PATH: `${folder}:${process.env.PATH ?? ''}`,
      KUBECONFIG: join(folder, 'kubeconfig'),
      KUBECACHEDIR: join(folder, 'cache'),
      HOLDFAST_STATE_DIR: stateFolder,
    };
    const logged = `set -o pipefail; (set -e; ${script}) 2>&1 | tee -a output.log`;
    const child = spawn('bash', ['-c', logged], { cwd: folder, env, stdio: ['ignore', 'pipe', 'inherit'] });
    const [output, ended] = await Promise.all([text(child.stdout), once(child, 'close')]);
    return { exitCode: ended[0], output };
  };
  write('holdfast', `#!/bin/sh\nexec ${process.execPath} ${resolve('bin/holdfast.mjs')} "$@"\n`);
  write('reboot-and-wait.sh', '#!/bin/sh\nexec holdfast inject power-off "$1" --for 2s --quiet\n');
  write('roll.sh', blockOfManual('#!/bin/sh'));
  write('drain.yaml', blockOfManual('apiVersion: rbac.authorization.k8s.io/v1'));
  const { exitCode, output } = await run(`export KUBECONFIG=${adminKubeconfig}
    kubectl create -f ${resolve('fixtures/access/roles.yaml')} -f drain.yaml
    kubectl create serviceaccount reader
    for role in holdfast-read drain-nodes; do
      kubectl create clusterrolebinding $role --clusterrole $role --serviceaccount default:reader
    done
    kubectl create token reader >token`);
  if (exitCode !== 0) throw new Error(output);
  const config = parse(readFileSync(adminKubeconfig, 'utf8')) as LabKubeconfig;
  const [{ cluster }] = config.clusters;
  const firewall = await startFirewall(new URL(cluster.server).host, new URL(cluster['proxy-url']));
  cluster['proxy-url'] = `http://127.0.0.1:${(firewall.address() as AddressInfo).port}`;
  config.users[0].user = { token: readFileSync(join(folder, 'token'), 'utf8').trim() };
  write('kubeconfig', JSON.stringify(config));
  return { run, write, close: () => void firewall.close() };
}

/** Passes connections to the balancer on to the lab's proxy, and refuses those to the apiservers. */
async function startFirewall(balancer: string, proxy: URL): Promise<Server> {
  const server = createServer().on('connect', ({ url }, client) => {
    client.on('error', () => undefined);
    if (url !== balancer) return void client.resume().end('HTTP/1.1 403 Forbidden\r\n\r\n');
    const upstream = connect(Number(proxy.port), proxy.hostname);
    upstream.write(`CONNECT ${balancer} HTTP/1.1\r\nHost: ${balancer}\r\n\r\n`);
    pipeline(client, upstream, client, () => undefined);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}
