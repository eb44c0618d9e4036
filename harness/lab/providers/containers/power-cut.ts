// Cuts the power of a container as a machine loses it: the host falls silent, and loses the writes that it has not synced. SIGKILL alone
// would make the kernel close all connections of the host and write out its cache.
//
// A second container in the host's process and network namespaces does that, because a frozen or starved host cannot run a command. Once
// begun, its script needs nothing more from holdfast, so a killed holdfast leaves the host either untouched or off.
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import type { PreparedPowerCut } from '../../../hosts/host.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { withTimeout } from '../../../util/wait.ts';
import { thawScript } from './thaw.ts';
import { DISCARD_UNSYNCED_WRITES_FUNCTION } from './var-disk.ts';

const ANSWER_TIMEOUT_MS = 30_000;
/** The kernel gives its first process namespace this fixed number (PROC_PID_INIT_INO). */
const MACHINE_PID_NAMESPACE = 'pid:[4026531836]';
const READY = 'ready';
const DISCARDED = 'discarded';

/**
 * The processes are stopped first, so that none reacts to the lost link or disk. The link goes before the disk, so that no write is
 * acknowledged and then refused. Inside a process namespace, poweroff only
 * kills that namespace (reboot(2)). Without the capability for that, the signal makes systemd power off.
 */
const POWER_CUT_SCRIPT = `exec 2>&1
[ "$(readlink /proc/self/ns/pid)" != '${MACHINE_PID_NAMESPACE}' ] || { echo "it shares the processes of the machine"; exit 1; }
${DISCARD_UNSYNCED_WRITES_FUNCTION}
echo ${READY}
read -r _ || exit 0
exec 2> /dev/null
kill -STOP -1
ip link set dev eth0 down
discard_unsynced_writes /proc/1/root/var && echo ${DISCARDED}
${thawScript('/proc/1/root/sys/fs/cgroup/freezer/')}
SYSTEMD_IGNORE_CHROOT=1 poweroff --force --no-sync --no-wtmp || kill -s RTMIN+14 1`;

/**
 * Starts the script, which then waits for the cut.
 * @param image an image with ip, perl and poweroff
 */
export async function preparePowerCut(
  docker: Docker,
  { Id: id, Config: config, HostConfig: privileges }: Docker.ContainerInspectInfo,
  image: string,
): Promise<PreparedPowerCut> {
  const helper = await docker.createContainer({
    Image: image,
    Labels: config.Labels,
    Entrypoint: ['sh', '-c', POWER_CUT_SCRIPT],
    Cmd: [],
    AttachStdin: true,
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: {
      AutoRemove: true,
      NetworkMode: `container:${id}`,
      PidMode: `container:${id}`,
      CapAdd: privileges.CapAdd as string[] | undefined,
      CapDrop: privileges.CapDrop as string[] | undefined,
      SecurityOpt: privileges.SecurityOpt as string[] | undefined,
      CpuShares: privileges.CpuShares,
    },
  });
  const stream = await helper.attach({ hijack: true, stream: true, stdin: true, stdout: true });
  const output = new PassThrough();
  docker.modem.demuxStream(stream, output, output);
  stream.on('error', () => output.end()).on('end', () => output.end());
  const lines = createInterface({ input: output })[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const next = await withTimeout(`the power cut of ${config.Hostname}`, ANSWER_TIMEOUT_MS, lines.next());
    return next.done ? 'its script has ended' : next.value;
  };
  const cancel = (): void => void stream.end();
  try {
    await helper.start();
    const answer = await nextLine();
    if (answer !== READY) throw new HoldfastError(`cannot cut the power of ${config.Hostname}: ${answer}`);
  } catch (thrown) {
    cancel();
    throw thrown;
  }
  return {
    cancel,
    async cut() {
      stream.write('\n');
      const answer = await nextLine().finally(cancel);
      return answer === DISCARDED
        ? []
        : [`${config.Hostname} kept the writes that it had not synced: ${answer}`];
    },
  };
}
