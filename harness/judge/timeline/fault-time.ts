// Determines when a fault took effect. The injecting command can take seconds, which is too imprecise for limits below a second, so the
// measurements narrow that span.
import type {
  FaultInjected,
  FaultPrepared,
  ProbeDefinition,
  Sample,
  VipAddressEvent,
} from '../../record/events.ts';

interface InjectionMeasurements {
  readonly observer: string;
  readonly series: readonly { readonly definition: ProbeDefinition; readonly samples: readonly Sample[] }[];
  readonly addresses: readonly VipAddressEvent[];
}

/** keepalived sends its last advert up to this long before it removes the address. */
const ADVERT_TO_RELEASE_MS = 50;

/** An injection that is this quick needs no narrowing, because samples are not more precise. */
const PRECISE_INJECTION_MS = 100;

/** Narrows the time of an injection by the measurements. The result always lies within the run time of the injecting command. */
export function narrowInjectionTime(
  command: FaultInjected,
  prepared: FaultPrepared,
  seen: InjectionMeasurements,
): FaultInjected {
  if (command.toMs - command.fromMs <= PRECISE_INJECTION_MS) return command;
  const [earliestMs = -Infinity, latestMs = Infinity] = measuredInjectionBounds(command, prepared, seen);
  const fromMs = Math.min(command.toMs, Math.max(command.fromMs, earliestMs));
  return { ...command, fromMs, toMs: Math.max(fromMs, Math.min(command.toMs, latestMs)) };
}

function measuredInjectionBounds(
  { fromMs, toMs }: FaultInjected,
  { target: host, effect = {} }: FaultPrepared,
  { observer, series, addresses }: InjectionMeasurements,
): readonly [earliestMs?: number | undefined, latestMs?: number | undefined] {
  const { hostsDown = [], hostsComeBack = [], processesDown = [], cuts = [] } = effect;
  const isDuring = ({ atMs }: { readonly atMs: number }): boolean => atMs >= fromMs && atMs <= toMs;
  if (hostsComeBack.length > 0)
    return hostsComeBack.length === 1 ? [earliestShutdownMs(host, { series, addresses }, isDuring)] : [];
  const isOnly = (name: string): boolean =>
    processesDown.length === 1 && processesDown[0]?.process === name && hostsDown.length === 0;
  if (isOnly('keepalived') && processesDown[0]?.how === 'stopped') {
    const release = addresses.find(
      (one) => one.host === host && !one.present && one.source === 'event' && isDuring(one),
    );
    if (!release) return [];
    const { atMs, uncertaintyMs = 0 } = release;
    return [atMs - uncertaintyMs - ADVERT_TO_RELEASE_MS, atMs + uncertaintyMs];
  }
  const isOff = hostsDown.includes(host);
  const isCutOff = cuts.some(
    ({ from, to, traffic }) => from === host && to === observer && traffic === 'all',
  );
  if (!isOff && !isCutOff && !isOnly('kube-apiserver')) return [];
  const own = series
    .filter(({ definition }) => definition.capability === 'apiserver' && definition.host === host)
    .flatMap(({ samples }) => samples.filter(isDuring));
  const ofClients = series
    .filter(({ definition }) => definition.capability === 'api')
    .flatMap(({ samples }) => samples.filter((one) => one.answeredBy === host && isDuring(one)));
  const answersMs = [...own, ...ofClients].flatMap(({ ok, atMs, uncertaintyMs = 0 }) =>
    ok ? atMs - uncertaintyMs : [],
  );
  const lastAnswerMs = Math.max(...answersMs);
  const silencesMs = own.flatMap(({ ok, atMs, durationMs, uncertaintyMs = 0 }) =>
    !ok && atMs > lastAnswerMs ? atMs + durationMs + uncertaintyMs : [],
  );
  // Only a power cut stops everything on a host at the same time, so only then does the first failed sample give an upper bound.
  return [lastAnswerMs, isOff ? Math.min(...silencesMs) : undefined];
}

/**
 * A clean shutdown takes effect gradually, so only its beginning has a bound: it has not begun while the host's apiserver answers, the host
 * keeps the VIP, and no client fails (test/fixtures/runs/cases/slow-reboot-command.jsonl.gz).
 */
function earliestShutdownMs(
  host: string,
  { series, addresses }: Omit<InjectionMeasurements, 'observer'>,
  isDuring: (event: { readonly atMs: number }) => boolean,
): number {
  const earliestOf = ({ atMs, uncertaintyMs = 0 }: Pick<Sample, 'atMs' | 'uncertaintyMs'>): number =>
    atMs - uncertaintyMs;
  const answers = series
    .filter(({ definition }) => definition.capability === 'apiserver' && definition.host === host)
    .flatMap(({ samples }) => samples.filter((one) => one.ok && isDuring(one)));
  // A series may have failed since its previous sample.
  const failuresMs = series
    .filter(({ definition }) => definition.capability === 'api')
    .flatMap(({ definition, samples }) =>
      samples.filter((one) => !one.ok && isDuring(one)).map((one) => earliestOf(one) - definition.intervalMs),
    );
  const releases = addresses.filter(
    (one) => one.host === host && !one.present && one.source === 'event' && isDuring(one),
  );
  return Math.min(
    Math.max(...answers.map(earliestOf)),
    ...failuresMs,
    ...releases.map((one) => earliestOf(one) - ADVERT_TO_RELEASE_MS),
  );
}
