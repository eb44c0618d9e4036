// The lock of a cluster as one of its hosts keeps it. The record is on the disk, so that it outlasts a power cut. Its signs of life are
// in memory and count seconds since the boot, so that neither a full disk nor a wrong clock affects them.
import { z } from 'zod';
import type { Host } from '../../hosts/host.ts';

const TIMEOUT_MS = 10_000;

const holder = z.object({
  /** Random. */
  id: z.string(),
  /** "run 20261231-051250-6479", or a command such as "heal". */
  what: z.string(),
  /** "user@machine" */
  who: z.string(),
  since: z.string(),
});

export type LockHolder = Readonly<z.infer<typeof holder>>;

export interface LockRecord extends LockHolder {
  /** Seconds since the last renewal, or since the boot of the host if that is later. */
  readonly silentS: number;
}

/**
 * Arguments: the operation, the own ID, the ID that may be replaced, and the own record. The file has the ID in its first line and the record
 * in its second. Prints the lock as it is afterwards. A container has the uptime of its machine, so its boot is the start of its process 1.
 */
const SCRIPT = `set -eu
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

/** All of these return the lock as it is afterwards, undefined if there is none, and throw CommandError. */
export function readLock(host: Host): Promise<LockRecord | undefined> {
  return operate(host, ['read', '']);
}

/** Changes nothing if the lock is not the own one. */
export function renewLock(host: Host, own: LockHolder): Promise<LockRecord | undefined> {
  return operate(host, ['renew', own.id]);
}

/** @param replaced the ID of a lock that no longer counts */
export function takeLock(host: Host, own: LockHolder, replaced = ''): Promise<LockRecord | undefined> {
  return operate(host, ['take', own.id, replaced, JSON.stringify(own)]);
}

export function releaseLock(host: Host, own: LockHolder): Promise<LockRecord | undefined> {
  return operate(host, ['release', own.id]);
}

async function operate(host: Host, words: readonly string[]): Promise<LockRecord | undefined> {
  const { stdout } = await host.run(['sh', '-c', SCRIPT, 'sh', ...words], { timeoutMs: TIMEOUT_MS });
  const [silentS, id = '', record = ''] = stdout.split('\n');
  return id === '' ? undefined : { ...holderIn(record), id, silentS: Number(silentS) };
}

/** A record that a full disk has cut short is a lock all the same. */
function holderIn(text: string): Omit<LockHolder, 'id'> {
  try {
    return holder.parse(JSON.parse(text));
  } catch {
    return { what: 'a run', who: 'an unknown user', since: 'an unknown time' };
  }
}
