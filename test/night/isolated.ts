// Runs a folder of the night's tests, or a program, with real programs of Kubernetes. They get namespaces of their own, so that no packet, file or process of theirs reaches this machine.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_PROFILE } from '../../harness/lab/images/profiles/index.ts';
import { prepareImages, withDockerEngine } from '../../harness/run/labs/prepare-images.ts';
import { plainTextPhaseRunner } from '../../harness/util/progress.ts';
import { program, vitest } from '../runner/part.ts';
import { ensurePackages } from '../support/debian-packages.ts';
import { copyProgram } from '../support/images/host-programs.ts';
import { runProgram } from '../support/program.ts';
import { programPath } from './programs.ts';

const ISOLATED = ['--net', '--mount', '--pid', '--mount-proc', '--kill-child'];
/** Changes of /etc go to a tmpfs. Without a resolv.conf, DNS queries stay on loopback. No proxy of this machine is within reach. */
const PREPARE = `set -e
mount -t tmpfs none /run
cp -a /etc /run/etc
mount --bind /run/etc /etc
rm -rf /etc/kubernetes /etc/hosts /etc/resolv.conf
ip link add eth0 type veth peer eth1
for link in lo eth0 eth1; do ip link set $link up; done
for host in 11 12; do ip address add 192.0.2.$host/24 dev eth0; done
unset HTTP_PROXY HTTPS_PROXY http_proxy https_proxy
exec "$@"`;

await runProgram(async ({ signal }) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-remedies-'));
  try {
    await ensurePackages(['curl', 'openssl', 'iproute2', 'time']);
    await withDockerEngine(async () => {
      const { host } = await prepareImages(DEFAULT_PROFILE, plainTextPhaseRunner(console.error), signal);
      for (const name of ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kubectl', 'etcd'])
        await copyProgram(host, name, join(folder, name));
    });
    const env = {
      ...process.env,
      HOLDFAST_TEST_PROGRAMS: folder,
      HOLDFAST_TEST_KUBE_VIP: programPath('kube-vip'),
    };
    const [subject = '', ...more] = process.argv.slice(2);
    const words = [
      ...ISOLATED,
      'sh',
      '-c',
      PREPARE,
      'sh',
      ...(subject.endsWith('.ts') ? program(subject, ...more) : vitest('night', subject, ...more)),
    ];
    const [exitCode] = await once(
      spawn('unshare', words, { env, signal, killSignal: 'SIGKILL', stdio: 'inherit' }),
      'exit',
    );
    return exitCode === 0 ? 0 : 1;
  } finally {
    rmSync(folder, { recursive: true });
  }
});
