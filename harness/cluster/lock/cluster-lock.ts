// One run at a time on a cluster, from whichever machine. The lock is on every control-plane host, and not in the API, because runs take the
// API and single hosts away.
import { randomUUID } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { EnvironmentError, HoldfastError, briefReason, UsageError } from '../../util/errors.ts';
import { stretched } from '../../util/patience.ts';
import { letTimePass } from '../../util/wait.ts';
import { type LockHolder, type LockRecord, readLock, releaseLock, renewLock, takeLock } from './on-host.ts';
import { forgetOwner, isOwnerDead, noteOwner } from './owners.ts';

const RENEWAL_MS = 15_000;
/** Without a renewal. Three in a row may fail or be late. */
const EXPIRY_S = 60;

export interface LockRequest {
  /** "run 20261231-051250-6479", or a command such as "heal". */
  readonly what: string;
  /** Takes the lock from a process that still runs, which then stops. */
  readonly force?: boolean | undefined;
  readonly renewalMs?: number;
}

/** Another process uses the cluster. Nothing was changed. */
export class ClusterInUseError extends UsageError {}

export class ClusterLock {
  readonly #testbed: Testbed;
  readonly #own: LockHolder;
  /** Hosts that have the own record, as far as is known. */
  readonly #taken = new Set<Host>();
  /** Why other hosts do not have it. */
  readonly #problems = new Map<Host, string>();
  readonly #loss = new AbortController();
  readonly #end = new AbortController();
  #renewals = Promise.resolve();
  /** The holder that still ran when `force` took its lock. */
  displaced: LockHolder | undefined;

  private constructor(testbed: Testbed, what: string) {
    this.#testbed = testbed;
    const since = `${new Date().toISOString().slice(0, 19).replace('T', ' ')} UTC`;
    this.#own = { id: randomUUID(), what, who: `${userName()}@${hostname()}`, since };
  }

  /**
   * Succeeds also if no host answers, so that hosts can be switched on. Call `requireHeld` before the first fault.
   * @throws ClusterInUseError
   */
  static async take(testbed: Testbed, request: LockRequest): Promise<ClusterLock> {
    const lock = new ClusterLock(testbed, request.what);
    await noteOwner(lock.id);
    try {
      await lock.#take(request);
    } catch (thrown) {
      await lock.release();
      throw thrown;
    }
    lock.#renewals = lock.#keep(request.renewalMs ?? RENEWAL_MS);
    return lock;
  }

  get id(): string {
    return this.#own.id;
  }

  /** Whether at least one host has it. */
  get isHeld(): boolean {
    return this.#taken.size > 0;
  }

  /** Aborted when another process has taken or removed the lock. */
  get lost(): AbortSignal {
    return this.#loss.signal;
  }

  /** Also puts the lock on hosts that have come back. @returns whether it is still the own one */
  async renew(): Promise<boolean> {
    if (this.lost.aborted) return false;
    const found = await onEach(this.#testbed, (host) => renewLock(host, this.#own));
    const others = found.filter(({ record }) => record?.id !== this.id);
    // The answer to an earlier attempt may have been lost.
    for (const one of found) if (!others.includes(one)) this.#taken.add(one.host);
    const rival = await liveHolder(others);
    // A host may have lost its disk. If no host has the record any more, another process has come and gone.
    const isRemoved = others.length === found.length && others.some(({ host }) => this.#taken.has(host));
    if (rival ?? isRemoved) {
      this.#loss.abort(lossError(this.#testbed, rival));
      return false;
    }
    for (const { host, record } of others) await this.#takeOn(host, record);
    return true;
  }

  /** @throws EnvironmentError if no host can keep the lock; HoldfastError if it is lost */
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

  /** Idempotent, and never rejects: what stays on a host expires. */
  async release(): Promise<void> {
    this.#end.abort();
    await this.#renewals;
    const released = await Promise.allSettled([...this.#taken].map((host) => releaseLock(host, this.#own)));
    this.#taken.clear();
    if (released.every(({ status }) => status === 'fulfilled')) await forgetOwner(this.id);
  }

  async #take({ force }: LockRequest): Promise<void> {
    const found = await onEach(this.#testbed, readLock, this.#problems);
    const holder = await liveHolder(found);
    if (holder && !force) throw inUse(this.#testbed, holder);
    this.displaced = holder;
    // In the same order everywhere: of two processes that start at once, the first host lets one pass.
    for (const { host, record } of found) {
      const rival = await this.#takeOn(host, record);
      if (rival) throw inUse(this.#testbed, rival);
    }
  }

  /** @returns the record of another process that was faster */
  async #takeOn(host: Host, replaced: LockRecord | undefined): Promise<LockRecord | undefined> {
    try {
      const record = await takeLock(host, this.#own, replaced?.id);
      if (record?.id !== this.id) return record;
      this.#taken.add(host);
      this.#problems.delete(host);
    } catch (thrown) {
      this.#problems.set(host, briefReason(thrown));
    }
    return undefined;
  }

  async #keep(renewalMs: number): Promise<void> {
    const { signal } = this.#end;
    do await letTimePass(renewalMs, signal).catch(() => undefined);
    while (!signal.aborted && (await this.renew()));
  }
}

/** Why a run would be refused now; undefined if no other process uses the cluster. Changes nothing. */
export async function whoUses(testbed: Testbed): Promise<ClusterInUseError | undefined> {
  const holder = await liveHolder(await onEach(testbed, readLock));
  return holder && inUse(testbed, holder);
}

/** For the process that injects faults, which does not see the renewals. @throws HoldfastError if the hosts no longer have this lock */
export async function requireLock(testbed: Testbed, id: string): Promise<void> {
  const found: Found[] = [];
  const reads = lockHosts(testbed).map(async (host) => {
    const record = await readLock(host);
    found.push({ host, record });
    if (record?.id !== id) throw new Error('another lock');
  });
  const isOwn = await Promise.any(reads).then(
    () => true,
    () => false,
  );
  // If a fault has taken all these hosts away, no other process can take the lock either.
  if (!isOwn && found.length > 0) throw lossError(testbed, await liveHolder(found));
}

interface Found {
  readonly host: Host;
  readonly record: LockRecord | undefined;
}

/** The observer of a lab in containers belongs to that lab alone, and no fault affects it. */
function lockHosts(testbed: Testbed): readonly Host[] {
  const masters = hostsWithRole(testbed.descriptor.topology, 'master')
    .toSorted((one, other) => (one.address < other.address ? -1 : 1))
    .map(({ name }) => testbed.host(name));
  return testbed.places ? masters : [...masters, testbed.observer];
}

/** Leaves out the hosts on which it fails. @param problems gets the reasons */
async function onEach(
  testbed: Testbed,
  operation: (host: Host) => Promise<LockRecord | undefined>,
  problems = new Map<Host, string>(),
): Promise<readonly Found[]> {
  const found = lockHosts(testbed).map(async (host) => {
    try {
      return [{ host, record: await operation(host) }];
    } catch (thrown) {
      problems.set(host, briefReason(thrown));
      return [];
    }
  });
  return (await Promise.all(found)).flat();
}

async function liveHolder(found: readonly Found[]): Promise<LockRecord | undefined> {
  const recent = found
    .flatMap(({ record }) => (record && record.silentS < expiryS() ? record : []))
    .toSorted((one, other) => one.silentS - other.silentS);
  for (const record of recent) if (!(await isOwnerDead(record.id))) return record;
  return undefined;
}

function expiryS(): number {
  return stretched(EXPIRY_S);
}

function inUse({ descriptor }: Testbed, { what, who, since, silentS }: LockRecord): ClusterInUseError {
  const { name } = descriptor.topology;
  return new ClusterInUseError(`${name} is in use by ${what}, started by ${who} at ${since}`, {
    hint:
      `wait until it has ended. If it was killed, its lock expires in ${expiryS() - silentS} s. ` +
      `In an emergency, holdfast heal --cluster ${name} --force heals its faults and stops it`,
  });
}

function lossError({ descriptor }: Testbed, rival: LockHolder | undefined): HoldfastError {
  const { name } = descriptor.topology;
  const how = rival
    ? `${rival.what} by ${rival.who} has taken it`
    : 'another holdfast process has removed it';
  return new HoldfastError(`stopped, because the lock on ${name} is lost: ${how}`, {
    hint: `that happens after holdfast heal --force, or if this machine did not reach the hosts for ${expiryS()} s`,
  });
}

/** Users of containers often have no name. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return `user ${process.getuid?.() ?? ''}`;
  }
}
