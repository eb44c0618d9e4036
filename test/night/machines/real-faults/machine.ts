// An emulated machine on the network of a lab. QEMU runs in the network namespace of a host, whose bridge it joins.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { runLocal } from '../../../../harness/hosts/local.ts';
import { withTimeout } from '../../../../harness/util/wait.ts';
import { CPU, killChild } from '../emulated-machine.ts';

const TIMEOUT_MS = 600_000;
export const MACHINE_MAC = '52:54:00:00:00:01';
export const MACHINE_TAP = 'tap0';

/** The arguments are the folder, the build context, the image of a host, and the address with its prefix. */
const BUILD_DISK_SCRIPT = `cd "$1"
container=$(docker create "$(DOCKER_BUILDKIT=0 docker build --quiet --network host --build-arg "HOST_IMAGE=$3" "$2")")
mkdir root
docker export "$container" | tar -x -C root --exclude .dockerenv
docker rm "$container"
printf '[Match]\\nName=eth0\\n[Network]\\nAddress=%s\\n' "$4" > root/etc/systemd/network/10-lab.network
cp root/boot/vmlinuz-* kernel
cp root/boot/initrd.img-* initrd
mkfs.ext4 -q -d root disk 3G
rm -r root`;

/** Returns a function that reads lines up to one with the given text, and returns the lines before it. */
function lineReader(input: Readable): (text: string) => Promise<readonly string[]> {
  const lines = createInterface({ input })[Symbol.asyncIterator]();
  return async (text) => {
    const before: string[] = [];
    for (;;) {
      const next = await withTimeout(`"${text}" from the emulated machine`, TIMEOUT_MS, lines.next());
      if (next.done) throw new Error(`the emulated machine ended before "${text}": ${before.join('\n')}`);
      if (next.value.includes(text)) return before;
      before.push(next.value);
    }
  };
}

interface RunningMachine {
  readonly qemu: ChildProcessWithoutNullStreams;
  readonly shell: Socket;
  readonly readMonitor: ReturnType<typeof lineReader>;
  readonly readShell: ReturnType<typeof lineReader>;
}

export class LabMachine {
  readonly #folder: string;
  #running: RunningMachine | undefined;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async build(hostImage: string, cidr: string): Promise<void> {
    const context = join(import.meta.dirname, 'guest');
    await runLocal(['sh', '-euc', BUILD_DISK_SCRIPT, 'sh', this.#folder, context, hostImage, cidr], {
      timeoutMs: TIMEOUT_MS,
    });
  }

  /** @param pid a process of the host that has the tap device */
  async switchOn(pid: number): Promise<void> {
    const argv = [
      ...['--pdeathsig', 'KILL', 'nsenter', `--net=/proc/${pid}/ns/net`],
      ...`qemu-system-x86_64 -accel tcg -cpu ${CPU} -m 512 -nodefaults -display none -qmp stdio`.split(' '),
      ...['-kernel', 'kernel', '-initrd', 'initrd', '-drive', 'file=disk,if=virtio,format=raw'],
      ...['-append', 'root=/dev/vda rw console=ttyS0 quiet net.ifnames=0 mitigations=off'],
      ...['-serial', 'file:console.log', '-serial', 'unix:shell.sock,server=on,wait=off'],
      ...[
        '-nic',
        `tap,model=virtio-net-pci,ifname=${MACHINE_TAP},script=no,downscript=no,mac=${MACHINE_MAC}`,
      ],
    ];
    const qemu = spawn('setpriv', argv, { cwd: this.#folder });
    qemu.stderr.pipe(process.stderr);
    const readMonitor = lineReader(qemu.stdout);
    qemu.stdin.write('{ "execute": "qmp_capabilities" }\n');
    await readMonitor('"return"');
    const shell = connect(join(this.#folder, 'shell.sock')).on('error', () => undefined);
    this.#running = { qemu, shell, readMonitor, readShell: lineReader(shell) };
    await this.booted();
  }

  async cutPower(): Promise<void> {
    if (this.#running) await killChild(this.#running.qemu);
  }

  async booted(): Promise<void> {
    await this.#machine.readShell('booted');
  }

  /** Runs a command of QEMU's monitor, and waits for the event or the key that confirms it. */
  async control(command: string, event: string): Promise<void> {
    this.#machine.qemu.stdin.write(`${JSON.stringify({ execute: command })}\n`);
    await this.#machine.readMonitor(`"${event}"`);
  }

  /** Resolves when the machine has shut down and resets itself. */
  async reboot(): Promise<void> {
    // The firmware resets the machine once more during each boot, so earlier events are skipped.
    await this.control('query-status', 'status');
    this.#machine.shell.write('systemctl reboot\n');
    await this.#machine.readMonitor('"guest-reset"');
  }

  async run(script: string): Promise<string> {
    const encoded = Buffer.from(script).toString('base64');
    this.#machine.shell.write(`echo ${encoded} | base64 -d | sh -eu 2>&1; echo "\n$?\nthe end"\n`);
    const lines = await this.#machine.readShell('the end');
    if (lines.at(-1) !== '0') throw new Error(`on the emulated machine: ${script}\n${lines.join('\n')}`);
    return lines.slice(0, -1).join('\n').trim();
  }

  get #machine(): RunningMachine {
    if (!this.#running) throw new Error('the emulated machine was never switched on');
    return this.#running;
  }
}
