// Records what keepalived's checks returned during a scenario, and which servers HAProxy used.
import type { Description } from '../../domain/description.ts';
import { endpointBalancerHosts } from '../../domain/endpoint.ts';
import { balancerProgramOf } from '../../domain/facts.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { HealthCheckHistory, HealthChecksRead } from '../../record/health-checks.ts';
import type { RunClock } from '../../util/clock.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import { truncateMiddle } from '../../util/text.ts';
import { withTimeout } from '../../util/wait.ts';
import { MeasuredClocks } from '../clock/host-clocks.ts';
import { readHealthCheckLines } from './log-reader.ts';
import { type CheckScript, scriptChanges, serverChanges, serversInLog, type TimedLine } from './states.ts';

const HOST_TIMEOUT_MS = 10_000;
const MAX_TEXT_LENGTH = 200;

type Program = HealthCheckHistory['program'];

/**
 * Reads all hosts in parallel, and never throws: the checks of a host that does not answer are unknown.
 * @param fromMs the start of the scenario
 * @returns undefined if the cluster has neither check scripts nor HAProxy
 */
export async function readHealthChecks(
  { hosts, descriptor: { topology } }: Testbed,
  instances: readonly VrrpInstance[],
  { clock, fromMs }: { readonly clock: RunClock; readonly fromMs: number },
): Promise<HealthChecksRead | undefined> {
  // The offsets need not be recorded, because the times of the lines include them.
  const clocks = new MeasuredClocks({ journal: { append: () => undefined }, clock });
  const historiesOf = async (host: Host): Promise<HealthCheckHistory[]> => {
    const scripts = scriptsOn(host.name, instances);
    const programs: Program[] = [
      ...(scripts.length > 0 ? (['keepalived'] as const) : []),
      ...(runsHaproxy(host.name, topology) ? (['haproxy'] as const) : []),
    ];
    if (programs.length === 0) return [];
    const reading = Promise.all([
      clocks.of(host),
      readHealthCheckLines(host, topology, programs, HOST_TIMEOUT_MS),
    ]).then(
      ([own, logs]) =>
        (program: Program) =>
          (logs.get(program) ?? []).map(({ atMs, text }) => ({ atMs: own.fromEpochMs(atMs).atMs, text })),
    );
    const linesOf = await withTimeout('reading its logs', HOST_TIMEOUT_MS, reading).catch(() => () => []);
    const ofScripts = scripts.map((script): HealthCheckHistory => {
      const changes = scriptChanges(linesOf('keepalived'), script, fromMs);
      return { host: host.name, program: 'keepalived', name: script.name, changes };
    });
    const ofServers = programs.includes('haproxy')
      ? serverHistories(host.name, linesOf('haproxy'), topology, fromMs)
      : [];
    return [...ofScripts, ...ofServers];
  };
  const histories = (await Promise.all(hosts.map(historiesOf))).flat().map(withoutSecrets);
  // The call is not awaited, because an unresponsive host would delay it.
  clocks.stop().catch(() => undefined);
  return histories.length > 0 ? { type: 'health-checks.read', atMs: clock.now(), histories } : undefined;
}

function scriptsOn(host: string, instances: readonly VrrpInstance[]): CheckScript[] {
  const all = instances.flatMap((one) =>
    one.host === host ? [...(one.ignoredChecks ?? []), ...one.trackScripts] : [],
  );
  return [...new Map(all.map((one) => [one.name, one])).values()];
}

function runsHaproxy(host: string, topology: Description): boolean {
  if (balancerProgramOf(topology) !== 'haproxy') return false;
  const running = topology.cluster.components.filter(({ program }) => program === 'haproxy');
  return running.length > 0
    ? running.some((one) => one.host === host)
    : endpointBalancerHosts(topology).some(({ name }) => name === host);
}

function serverHistories(
  host: string,
  lines: readonly TimedLine[],
  { hosts, cluster }: Description,
  fromMs: number,
): HealthCheckHistory[] {
  const { addresses } = cluster.balancer ?? {};
  return (addresses ? Object.keys(addresses) : serversInLog(lines)).map((name) => {
    const address = addresses?.[name] ?? '';
    const server = hosts.find(
      (one) => [one.address, one.name].includes(address) || address.startsWith(`${one.name}.`),
    );
    return {
      host,
      program: 'haproxy',
      name,
      server: server?.name,
      changes: serverChanges(lines, name, fromMs),
    };
  });
}

function withoutSecrets(history: HealthCheckHistory): HealthCheckHistory {
  const mask = createSecretMasker();
  const changes = history.changes.map(({ text, ...change }) => ({
    ...change,
    text: text && truncateMiddle(mask(text), MAX_TEXT_LENGTH),
  }));
  return { ...history, changes };
}
