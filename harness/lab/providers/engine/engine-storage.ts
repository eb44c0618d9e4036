// Gives dockerd a disk where /var/lib/docker is on overlayfs, as in the container of a CI job. overlayfs cannot be stacked, so dockerd
// would fall back to the driver vfs, which copies a whole image for every layer and every container.
import { join } from 'node:path';
import { ANY_EXIT_CODE } from '../../../hosts/host.ts';
import { runLocal } from '../../../hosts/local.ts';
import { MOUNT_LOOP_FUNCTION } from '../containers/var-disk.ts';

const DATA_ROOT = '/var/lib/docker';
/** The file is sparse, so it takes only the space that is used. */
const DISK_SIZE = '100G';

/** Returns whether the folder of a dockerd on this machine is on overlayfs, or would be. */
export async function needsEngineDisk(): Promise<boolean> {
  const script = `stat -f -c %T ${DATA_ROOT} 2> /dev/null || stat -f -c %T /var/lib`;
  const { stdout } = await runLocal(['sh', '-c', script], { acceptExitCodes: ANY_EXIT_CODE });
  return stdout.trim() === 'overlayfs';
}

/** Returns whether loop devices can be used. Opening the control device changes nothing. */
export async function hasLoopDevices(): Promise<boolean> {
  const { exitCode } = await runLocal(['sh', '-c', ': < /dev/loop-control'], {
    acceptExitCodes: ANY_EXIT_CODE,
  });
  return exitCode === 0;
}

/**
 * Returns the prefix of a command that gets an ext4 disk as /var/lib/docker. The disk is a file in the folder, and keeps the images for
 * the next command. It is mounted in a namespace of its own, so the kernel releases it when dockerd and its containers have ended.
 */
export function withEngineDisk(folder: string): readonly string[] {
  const script = `${MOUNT_LOOP_FUNCTION}
disk=$1
shift
if [ ! -e "$disk" ]; then
  truncate -s ${DISK_SIZE} "$disk.new"
  mkfs.ext4 -q -F -m 0 -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 "$disk.new"
  mv "$disk.new" "$disk"
fi
# Mounting the file twice would destroy it.
for tenth in $(seq 100); do losetup -j "$disk" | grep -q . || break; sleep 0.1; done
! losetup -j "$disk" | grep . || { echo "$disk is still in use, by the containers of a dockerd that was killed" >&2; exit 1; }
mkdir -p ${DATA_ROOT}
mount_loop "$disk" ${DATA_ROOT}
mount -o remount,noinit_itable ${DATA_ROOT}
exec "$@"`;
  return ['unshare', '--mount', 'sh', '-euc', script, 'sh', join(folder, 'disk.img')];
}
