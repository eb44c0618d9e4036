// Stores the cluster lock on one host. The record is on disk, so that it survives a power cut. The time of the last renewal is in /run and
// counts seconds since boot, so that neither a full disk nor a wrong clock affects it.
import { z } from 'zod';
import type { Host } from '../../hosts/host.ts';

const LOCK_COMMAND_TIMEOUT_MS = 10_000;

const lockHolderSchema = z.object({
  /** A random UUID. */
  id: z.string(),
  /** What holds the lock, for example "run 20261231-051250-6479" or the command "heal". */
  what: z.string(),
  /** The user and machine that took the lock, as "user@machine". */
  who: z.string(),
  since: z.string(),
});

export type LockHolder = Readonly<z.infer<typeof lockHolderSchema>>;

export interface LockRecord extends LockHolder {
  /** Seconds since the last renewal, or since the boot of the host if that is later. */
  readonly silentS: number;
}

/**
 * The script's arguments are the operation, the caller's lock ID, the ID that may be replaced, and the caller's record. The lock file has
 * the ID in its first line and the record in its second. The script prints the resulting lock. A container shares the uptime of its
 * machine, so the start of process 1 counts as the boot.
 */
const LOCK_SCRIPT = `set -eu
file=/var/lib/holdfast/lock life=/run/holdfast-lock
exec 9< "\${life%/*}"
flock 9
read -r now _ < /proc/uptime
now=\${now%.*} id=''
[ ! -e "$file" ] || read -r id < "$file" || id=''
case $1 in
  take)
    if [ -z "$id" ] || [ "$id" = "$3" ]; then
      mkdir -p "\${file%/*}"
      printf '%s\\n%s\\n' "$2" "$4" | dd of="$file" conv=fsync status=none
      id=$2
    fi ;;
  release)
    if [ "$id" = "$2" ]; then
      rm -f "$file" "$life"
      rmdir "\${file%/*}" 2> /dev/null || true
      id=''
    fi ;;
esac
[ -n "$id" ] || exit 0
[ "$id" != "$2" ] || echo "$now" > "$life"
seen=$(cat "$life" 2> /dev/null) || true
[ -n "$seen" ] || seen=$(($(sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20) / 100))
echo $((now - seen))
cat "$file"`;

/**
 * Like the other lock operations in this file, this function returns the host's resulting lock (undefined if there is none) and may throw
 * CommandError.
 */
export function readLock(host: Host): Promise<LockRecord | undefined> {
  return runLockScript(host, ['read', '']);
}

/** Does nothing if another process holds the lock. */
export function renewLock(host: Host, own: LockHolder): Promise<LockRecord | undefined> {
  return runLockScript(host, ['renew', own.id]);
}

/** @param replaced the ID of an existing lock that may be overwritten */
export function takeLock(host: Host, own: LockHolder, replaced = ''): Promise<LockRecord | undefined> {
  return runLockScript(host, ['take', own.id, replaced, JSON.stringify(own)]);
}

export function releaseLock(host: Host, own: LockHolder): Promise<LockRecord | undefined> {
  return runLockScript(host, ['release', own.id]);
}

async function runLockScript(host: Host, words: readonly string[]): Promise<LockRecord | undefined> {
  const { stdout } = await host.run(['sh', '-c', LOCK_SCRIPT, 'sh', ...words], {
    timeoutMs: LOCK_COMMAND_TIMEOUT_MS,
  });
  const [silentS, id = '', record = ''] = stdout.split('\n');
  return id === '' ? undefined : { ...parseLockHolder(record), id, silentS: Number(silentS) };
}

/** A record that a full disk has truncated still counts as a lock, with an unknown holder. */
function parseLockHolder(text: string): Omit<LockHolder, 'id'> {
  try {
    return lockHolderSchema.parse(JSON.parse(text));
  } catch {
    return { what: 'a run', who: 'an unknown user', since: 'an unknown time' };
  }
}
