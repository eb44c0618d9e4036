// A lock that allows only one run at a time on a cluster, whichever machine starts the run. The lock is stored on every control-plane node
// and not in the API, because faults take down the API and individual hosts.
import { randomUUID } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { EnvironmentError, HoldfastError, briefErrorReason, UsageError } from '../../util/errors.ts';
import { scaleTimeout } from '../../util/timeout-scale.ts';
import { sleepFor } from '../../util/wait.ts';
import { type LockHolder, type LockRecord, readLock, releaseLock, renewLock, takeLock } from './on-host.ts';
import { deleteLockOwnerFile, isLockOwnerDead, writeLockOwnerFile } from './owners.ts';

const LOCK_RENEWAL_INTERVAL_MS = 15_000;
/** The lock expires after this long without a renewal, which tolerates three failed or late renewals in a row. */
const LOCK_EXPIRY_S = 60;

export interface LockRequest {
  /** What needs the lock, for example "run 20261231-051250-6479" or the command "heal". */
  readonly what: string;
  /** Takes the lock even from a running process, which then stops. */
  readonly force?: boolean | undefined;
  readonly renewalMs?: number;
}

/** Thrown when another process holds the cluster's lock. Nothing has been changed at that point. */
export class ClusterInUseError extends UsageError {}

export class ClusterLock {
  readonly #testbed: Testbed;
  readonly #holder: LockHolder;
  /** The hosts that are known to store this process's lock record. */
  readonly #lockedHosts = new Set<Host>();
  /** For each host on which the lock could not be taken, the reason. */
  readonly #problems = new Map<Host, string>();
  readonly #loss = new AbortController();
  readonly #end = new AbortController();
  #renewals = Promise.resolve();
  /** The running process from which `force` took the lock, if any. */
  displaced: LockHolder | undefined;

  private constructor(testbed: Testbed, what: string) {
    this.#testbed = testbed;
    const since = `${new Date().toISOString().slice(0, 19).replace('T', ' ')} UTC`;
    this.#holder = { id: randomUUID(), what, who: `${userName()}@${hostname()}`, since };
  }

  /**
   * Acquires the lock. This succeeds even if no host is reachable, so that hosts can still be powered on. Call `requireHeld` before the
   * first fault.
   * @throws ClusterInUseError if another process holds the lock
   */
  static async take(testbed: Testbed, request: LockRequest): Promise<ClusterLock> {
    const lock = new ClusterLock(testbed, request.what);
    await writeLockOwnerFile(lock.id);
    try {
      await lock.#take(request);
    } catch (thrown) {
      await lock.release();
      throw thrown;
    }
    lock.#renewals = lock.#renewPeriodically(request.renewalMs ?? LOCK_RENEWAL_INTERVAL_MS);
    return lock;
  }

  get id(): string {
    return this.#holder.id;
  }

  /** True if at least one host stores this lock. */
  get isHeld(): boolean {
    return this.#lockedHosts.size > 0;
  }

  /** Aborted when another process has taken or removed the lock. */
  get lost(): AbortSignal {
    return this.#loss.signal;
  }

  /**
   * Renews the lock, and also writes it to hosts that have come back.
   * @returns false if this process has lost the lock
   */
  async renew(): Promise<boolean> {
    if (this.lost.aborted) return false;
    const found = await runOnLockHosts(this.#testbed, (host) => renewLock(host, this.#holder));
    const others = found.filter(({ record }) => record?.id !== this.id);
    // An earlier attempt may have taken the lock on a host even though its response was lost.
    for (const one of found) if (!others.includes(one)) this.#lockedHosts.add(one.host);
    const rival = await findLiveLockHolder(others);
    // A single host can lose the record with its disk. If no host has the record any more, another process has taken the lock and released
    // it.
    const isRemoved =
      others.length === found.length && others.some(({ host }) => this.#lockedHosts.has(host));
    if (rival ?? isRemoved) {
      this.#loss.abort(lockLostError(this.#testbed, rival));
      return false;
    }
    for (const { host, record } of others) await this.#takeOnHost(host, record);
    return true;
  }

  /** @throws EnvironmentError if no host can store the lock; HoldfastError if the lock was lost */
  async requireHeld(): Promise<void> {
    if (this.#problems.size > 0) await this.renew();
    this.lost.throwIfAborted();
    if (this.isHeld || this.#problems.size === 0) return;
    const reasons = [...this.#problems].map(([{ name }, reason]) => `${name}: ${reason}`).join('\n');
    throw new EnvironmentError(
      `cannot lock ${this.#testbed.descriptor.topology.name} against other runs:\n${reasons}`,
      {
        hint: 'the lock needs root and flock on a control-plane node; without a root login, set ssh: { sudo: true } in the topology',
      },
    );
  }

  /** Releases the lock. The call is idempotent and never rejects, because a record that remains on a host expires. */
  async release(): Promise<void> {
    this.#end.abort();
    await this.#renewals;
    const released = await Promise.allSettled(
      [...this.#lockedHosts].map((host) => releaseLock(host, this.#holder)),
    );
    this.#lockedHosts.clear();
    if (released.every(({ status }) => status === 'fulfilled')) await deleteLockOwnerFile(this.id);
  }

  async #take({ force }: LockRequest): Promise<void> {
    const found = await runOnLockHosts(this.#testbed, readLock, this.#problems);
    const holder = await findLiveLockHolder(found);
    if (holder && !force) throw clusterInUseError(this.#testbed, holder);
    this.displaced = holder;
    // All processes lock the hosts in the same order, so the first host decides between two processes that start at the same time.
    for (const { host, record } of found) {
      const rival = await this.#takeOnHost(host, record);
      if (rival) throw clusterInUseError(this.#testbed, rival);
    }
  }

  /**
   * Takes the lock on one host.
   * @returns the record of another process, if that process took the lock first
   */
  async #takeOnHost(host: Host, replaced: LockRecord | undefined): Promise<LockRecord | undefined> {
    try {
      const record = await takeLock(host, this.#holder, replaced?.id);
      if (record?.id !== this.id) return record;
      this.#lockedHosts.add(host);
      this.#problems.delete(host);
    } catch (thrown) {
      this.#problems.set(host, briefErrorReason(thrown));
    }
    return undefined;
  }

  async #renewPeriodically(renewalMs: number): Promise<void> {
    const { signal } = this.#end;
    do await sleepFor(renewalMs, signal).catch(() => undefined);
    while (!signal.aborted && (await this.renew()));
  }
}

/** Returns the error that a new run would get, or undefined if no other process holds the lock. The lock is only read. */
export async function checkClusterInUse(testbed: Testbed): Promise<ClusterInUseError | undefined> {
  const holder = await findLiveLockHolder(await runOnLockHosts(testbed, readLock));
  return holder && clusterInUseError(testbed, holder);
}

/**
 * Checks that the hosts still store the given lock. The scenario process needs this check because it does not see the renewals.
 * @throws HoldfastError if the lock was lost
 */
export async function requireLock(testbed: Testbed, id: string): Promise<void> {
  const found: HostLockState[] = [];
  const reads = lockHosts(testbed).map(async (host) => {
    const record = await readLock(host);
    found.push({ host, record });
    if (record?.id !== id) throw new Error('another lock');
  });
  const isOwn = await Promise.any(reads).then(
    () => true,
    () => false,
  );
  // If a fault has made all lock hosts unreachable, the check passes, because no other process can take the lock either.
  if (!isOwn && found.length > 0) throw lockLostError(testbed, await findLiveLockHolder(found));
}

interface HostLockState {
  readonly host: Host;
  readonly record: LockRecord | undefined;
}

/**
 * Returns the hosts that store the lock. In a container lab they include the observer, because it belongs to that lab alone and no fault
 * affects it.
 */
function lockHosts(testbed: Testbed): readonly Host[] {
  const masters = hostsWithRole(testbed.descriptor.topology, 'master')
    .toSorted((one, other) => (one.address < other.address ? -1 : 1))
    .map(({ name }) => testbed.host(name));
  return testbed.places ? masters : [...masters, testbed.observer];
}

/**
 * Runs an operation on every lock host, and omits the hosts on which it fails.
 * @param problems receives the reason for each failure
 */
async function runOnLockHosts(
  testbed: Testbed,
  operation: (host: Host) => Promise<LockRecord | undefined>,
  problems = new Map<Host, string>(),
): Promise<readonly HostLockState[]> {
  const found = lockHosts(testbed).map(async (host) => {
    try {
      return [{ host, record: await operation(host) }];
    } catch (thrown) {
      problems.set(host, briefErrorReason(thrown));
      return [];
    }
  });
  return (await Promise.all(found)).flat();
}

async function findLiveLockHolder(found: readonly HostLockState[]): Promise<LockRecord | undefined> {
  const recent = found
    .flatMap(({ record }) => (record && record.silentS < scaledLockExpiryS() ? record : []))
    .toSorted((one, other) => one.silentS - other.silentS);
  for (const record of recent) if (!(await isLockOwnerDead(record.id))) return record;
  return undefined;
}

function scaledLockExpiryS(): number {
  return scaleTimeout(LOCK_EXPIRY_S);
}

function clusterInUseError(
  { descriptor }: Testbed,
  { what, who, since, silentS }: LockRecord,
): ClusterInUseError {
  const { name } = descriptor.topology;
  return new ClusterInUseError(`${name} is in use by ${what}, started by ${who} at ${since}`, {
    hint:
      `wait until it has ended. If it was killed, its lock expires in ${scaledLockExpiryS() - silentS} s. ` +
      `In an emergency, holdfast heal --cluster ${name} --force heals its faults and stops it`,
  });
}

function lockLostError({ descriptor }: Testbed, rival: LockHolder | undefined): HoldfastError {
  const { name } = descriptor.topology;
  const how = rival
    ? `${rival.what} by ${rival.who} has taken it`
    : 'another holdfast process has removed it';
  return new HoldfastError(`stopped, because the lock on ${name} is lost: ${how}`, {
    hint: `that happens after holdfast heal --force, or if this machine did not reach the hosts for ${scaledLockExpiryS()} s`,
  });
}

/** Falls back to the UID, because users in containers often have no name. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return `user ${process.getuid?.() ?? ''}`;
  }
}
