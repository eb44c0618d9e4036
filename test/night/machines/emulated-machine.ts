// An emulated machine with a Docker Engine, whose socket SSH forwards to this machine, as Colima does. It has no route to the outside.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { runLocal } from '../../../harness/hosts/local.ts';
import { ensureImagesByName } from '../../../harness/lab/images/ensure-images.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { ensureEngine } from '../../../harness/lab/providers/engine/engine.ts';
import { imageLogFolder, withDockerEngine } from '../../../harness/run/labs/prepare-images.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { waitFor } from '../../../harness/util/wait.ts';

const TIMEOUT_MS = 900_000;
/** Linux 6.1 hangs at boot on a CPU with fsrm, which QEMU 10 offers, but without erms. */
export const CPU = 'max,-la57,-avx2,-avx,-erms,-fsrm';
/** With two emulated CPUs, Linux distrusts their counters and asks an emulated device for the time, which Go programs do all the time. */
const FOR_SPEED = 'tsc=reliable mitigations=off init_on_alloc=0';

/** The arguments are the folder, the build context, and the images base, newer-programs, host and observer. */
const BUILD_DISKS_SCRIPT = `cd "$1"
image=$(DOCKER_BUILDKIT=0 docker build --quiet --network host --build-arg "BASE_IMAGE=$3" --build-arg "NEWER_IMAGE=$4" "$2")
container=$(docker create "$image" true)
mkdir root
docker export "$container" | tar -x -C root --exclude .dockerenv
docker rm "$container"
docker save "$5" "$6" |
  docker run --rm -i --cap-add SYS_ADMIN --security-opt apparmor=unconfined --network none \\
    -v "$PWD/root/var/lib/docker:/var/lib/docker" "$image" sh /load-images.sh
ssh-keygen -q -t ed25519 -N '' -f key
install -D -m 600 key.pub root/root/.ssh/authorized_keys
echo "guest $(cat root/etc/ssh/ssh_host_ed25519_key.pub)" > known_hosts
echo guest > root/etc/hostname
cp root/boot/vmlinuz-* kernel
cp root/boot/initrd.img-* initrd
mkfs.ext4 -q -E lazy_itable_init=0 -d root disk 20G
truncate -s 1G swap
rm -r root`;

export class EmulatedMachine {
  readonly socket: string;
  readonly #folder: string;
  readonly #hostImage: string;
  readonly #children: ChildProcess[] = [];
  #port = 0;

  /** @param hostImage the name of the hosts' image in the catalogue; one without Kubernetes loads sooner */
  constructor(folder: string, hostImage = 'host') {
    this.#hostImage = hostImage;
    this.#folder = folder;
    this.socket = join(folder, 'docker.sock');
  }

  /** Its engine then has the images of a lab. */
  async start(): Promise<void> {
    await withDockerEngine(() => this.#buildDisks());
    this.#port = await freePort();
    this.#spawn([
      ...`qemu-system-x86_64 -accel tcg -cpu ${CPU} -smp 2 -m 5120 -nodefaults -display none`.split(' '),
      ...['-kernel', 'kernel', '-initrd', 'initrd', '-serial', 'file:console.log'],
      ...['-append', `root=/dev/vda rw console=ttyS0 quiet ${FOR_SPEED}`],
      ...['disk', 'swap'].flatMap((file) => ['-drive', `file=${file},if=virtio,format=raw,cache=unsafe`]),
      ...['-nic', `user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:${this.#port}-:22`],
    ]);
    const limit = { timeoutMs: 300_000, intervalMs: 2_000 };
    await waitFor('the engine of the emulated machine', limit, async () => ({
      done: await this.run('docker info'),
    }));
    this.#spawn(this.#ssh('-N', '-L', `${this.socket}:/run/docker.sock`));
    await waitFor('its socket', limit, () =>
      Promise.resolve(existsSync(this.socket) ? { done: true } : { missing: this.socket }),
    );
  }

  async run(script: string): Promise<string> {
    return (await runLocal([...this.#ssh(), script], { timeoutMs: TIMEOUT_MS })).stdout.trim();
  }

  async stop(): Promise<void> {
    await Promise.all(this.#children.map(killChild));
  }

  async #buildDisks(): Promise<void> {
    const options = { profile: DEFAULT_PROFILE, logDir: imageLogFolder(), progress: silentProgress };
    const docker = await ensureEngine(options);
    const images = await ensureImagesByName({ ...options, docker }, [
      'base',
      'newer-programs',
      this.#hostImage,
      'observer',
    ]);
    const context = join(import.meta.dirname, 'guest');
    await runLocal(['sh', '-euc', BUILD_DISKS_SCRIPT, 'sh', this.#folder, context, ...images], {
      timeoutMs: TIMEOUT_MS,
    });
  }

  /** The program also ends if the test is killed. */
  #spawn(argv: readonly string[]): void {
    this.#children.push(
      spawn('setpriv', ['--pdeathsig', 'KILL', ...argv], {
        cwd: this.#folder,
        stdio: ['ignore', 'ignore', 'inherit'],
      }),
    );
  }

  #ssh(...flags: readonly string[]): readonly string[] {
    const settings = [
      `Port=${this.#port}`,
      `IdentityFile=${this.#folder}/key`,
      `UserKnownHostsFile=${this.#folder}/known_hosts`,
      'HostKeyAlias=guest',
      'BatchMode=yes',
      'ConnectTimeout=30',
    ];
    return ['ssh', '-F', 'none', ...settings.map((one) => `-o${one}`), ...flags, 'root@127.0.0.1'];
  }
}

export async function killChild(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}
