// Gives each host its own disk for /var: an ext4 file system in a file on the host's volume, mounted through a loop device.
// Reasons: containerd's overlayfs does not work on the overlayfs of the container; faults can fill or slow down the disk
// without affecting the machine; and each host has a block device of its own.
//
// The kernel removes the device with its last mount (LO_FLAGS_AUTOCLEAR), when all processes of the container have ended. The
// file is removed with the container's volume.
import { FILL_VAR_FUNCTION } from './saved-archives.ts';

/** The mount point of the host's Docker volume inside the container. */
export const VOLUME_MOUNT_POINT = '/holdfast';
/** The disk file is sparse, so it takes only the space that is used. */
const VAR_DISK_SIZE = '8G';
/**
 * Containers have no udev, so this shell function creates the node of the next free loop device, and of no other. Another host may take
 * that device first, so it tries several times.
 */
export const MOUNT_LOOP_FUNCTION = `mount_loop() {
  for attempt in $(seq 50); do
    device=$(losetup --find | cut -d ' ' -f 1)
    [ -e "$device" ] || mknod "$device" b $(tr : ' ' < "/sys/block/\${device#/dev/}/dev")
    if mount -o loop,barrier=0 "$1" "$2"; then return; fi
    rm "$device"
    sleep 0.1
  done
  return 1
}`;
const LOOP_DETACH_TIMEOUT_S = 30;

/**
 * This script, which expects `set -e`, mounts /var and fills it with the image's content. The script copies the content itself, because the
 * Docker Engine flushes the whole disk when it fills a volume, which takes seconds. Without loop devices or mkfs, /var is a folder on the
 * volume.
 *
 * The file system has a journal, with which it recovers from a power cut. A restarted host waits until the kernel has unmounted it, because
 * mounting the file twice would destroy it. The kernel lists only the paths of mounted files, so each host mounts a link with a unique name.
 *
 * Write barriers are off, because data that has reached the device survives the host in the machine's memory, as in a battery-backed disk
 * cache. With barriers, each fsync of etcd would also wait for everything that pods have written.
 */
export const MOUNT_VAR_SCRIPT = `${FILL_VAR_FUNCTION}
[ -e /dev/loop-control ] || mknod /dev/loop-control c 10 237 || true
${MOUNT_LOOP_FUNCTION}
if [ ! -e ${VOLUME_MOUNT_POINT}/var ] && [ ! -e ${VOLUME_MOUNT_POINT}/var.img ]; then
  if losetup --find > /dev/null 2>&1 && truncate -s ${VAR_DISK_SIZE} ${VOLUME_MOUNT_POINT}/new.img &&
    mkfs.ext4 -q -F -m 0 -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 ${VOLUME_MOUNT_POINT}/new.img; then
    mount_loop ${VOLUME_MOUNT_POINT}/new.img /mnt
    fill_var /mnt
    umount /mnt
    rm "$device"
    mv ${VOLUME_MOUNT_POINT}/new.img ${VOLUME_MOUNT_POINT}/var.img
  else
    rm -f ${VOLUME_MOUNT_POINT}/new.img
    mkdir -p ${VOLUME_MOUNT_POINT}/new
    fill_var ${VOLUME_MOUNT_POINT}/new
    mv ${VOLUME_MOUNT_POINT}/new ${VOLUME_MOUNT_POINT}/var
  fi
fi
if [ -e ${VOLUME_MOUNT_POINT}/var.img ]; then
  ls ${VOLUME_MOUNT_POINT}/*-var.img > /dev/null 2>&1 || ln ${VOLUME_MOUNT_POINT}/var.img ${VOLUME_MOUNT_POINT}/$(cat /proc/sys/kernel/random/uuid)-var.img
  disk=$(ls ${VOLUME_MOUNT_POINT}/*-var.img)
  for tenth in $(seq ${LOOP_DETACH_TIMEOUT_S}0); do grep -qsF "\${disk##*/}" /sys/block/loop*/loop/backing_file || break; sleep 0.1; done
  if grep -qsF "\${disk##*/}" /sys/block/loop*/loop/backing_file; then echo 'the disk of this host is still mounted' >&2; exit 1; fi
  mount_loop "$disk" /var
else
  mount --bind ${VOLUME_MOUNT_POINT}/var /var
fi`;

/**
 * This shell function shuts a host's disk down without writing its cache or its journal (EXT4_IOC_SHUTDOWN with
 * EXT4_GOING_FLAGS_NOLOGFLUSH), or else prints why it cannot. That would be fatal for a disk of the machine, so the function opens the folder
 * once, and checks the device of that descriptor.
 */
export const DISCARD_UNSYNCED_WRITES_FUNCTION = `discard_unsynced_writes() (
  refuse() { echo "$1"; exit 1; }
  command exec 3< "$1" || refuse 'its /var cannot be opened'
  device=$(readlink -e /sys/dev/block/$(stat -L -c %Hd:%Ld /proc/self/fd/3))
  grep -qs '[/-]var\\.img$' "$device/loop/backing_file" || refuse 'it has no disk of its own, for lack of loop devices'
  grep -qs '[0-9]' "/sys/fs/ext4/\${device##*/}/journal_task" || refuse 'its disk has no journal; build the lab again'
  perl -e 'open(my $disk, "<&=", 3) or exit 1; my $flags = pack("L", 2); ioctl($disk, 0x8004587D, $flags) or exit 1' ||
    refuse 'this kernel cannot shut down ext4'
)`;
