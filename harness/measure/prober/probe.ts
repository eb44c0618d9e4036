// Runs all series of a prober, and writes their samples to its output.
import type { ClientIdentity } from '../../kube/client.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import type { ScenarioBoundaryMark, ProberConfig, ProberLine } from '../probes/protocol.ts';
import { startFixedRateTimer, type Tick } from './cadence.ts';
import { startClusterWatch } from './cluster/watch-process.ts';
import type { LineWriter } from './line-writer.ts';
import { NoiseMeter, roundToThousandths } from './noise.ts';
import { type PreparedSeries, SeriesProgramCache } from './programs/index.ts';
import type { EmitProberEvent, SeriesProgram } from './series.ts';
import { msSince } from './transport/exchange.ts';
import { parseTlsMaterial } from './transport/tls-material.ts';
import { InFlightSamples } from './in-flight-samples.ts';

const NOISE_WINDOW_MS = 5000;

export interface ProbingControl {
  mark(mark: ScenarioBoundaryMark): Promise<void>;
  /** Replaces the credentials of authenticated probes. */
  renew(client: ClientIdentity): void;
  /** Stops probing, and resolves when the running samples have finished. */
  stop(): Promise<void>;
}

export async function startProbing(config: ProberConfig, output: LineWriter): Promise<ProbingControl> {
  const tls = parseTlsMaterial(config);
  const now = (): string => String(process.hrtime.bigint());
  const emit: EmitProberEvent = (seen, atNs) =>
    output.write({ t: atNs === undefined ? now() : String(atNs), ...seen });
  const programs = new SeriesProgramCache({ config, tls, say: emit });
  const first = await programs.prepare(config.probes);
  const { clusterWatch, ledger } = config;
  const watching = clusterWatch && startClusterWatch(config, output);
  const noise = new NoiseMeter(Math.min(...config.probes.map(({ intervalMs }) => intervalMs)));
  const inFlight = new InFlightSamples();
  let cadences = startCadences(first, noise, inFlight, output);
  let switching = Promise.resolve();
  const switchTo = async (probes: readonly ProbeDefinition[]): Promise<void> => {
    const series = await programs.prepare(probes);
    for (const end of cadences) end();
    cadences = startCadences(series, noise, inFlight, output);
  };
  const window = setInterval(() => output.write(noise.take()), NOISE_WINDOW_MS);

  return {
    mark: async ({ ledger: id, recoveryMs, probes }) => {
      if (ledger) ledger.id = id;
      output.write(noise.take());
      output.write({ t: now(), type: 'marked' });
      if (probes) switching = switchTo(probes);
      const healedNs =
        recoveryMs === undefined ? undefined : process.hrtime.bigint() - BigInt(Math.round(recoveryMs * 1e6));
      for (const { definition, startNs: atNs } of await inFlight.settle(healedNs)) {
        emit(
          { type: 'sample.pending', probe: definition.name, waitedMs: roundToThousandths(msSince(atNs)) },
          atNs,
        );
      }
      await switching;
      output.write({ t: now(), type: 'settled' });
    },
    renew: (client) => {
      tls.renew(client);
      watching?.renew(client);
    },
    stop: async () => {
      await switching;
      for (const end of cadences) end();
      clearInterval(window);
      for (const program of programs.all) program.finish?.();
      await inFlight.settle();
      await Promise.all(programs.all.map(async (program) => program.stop?.()));
      await watching?.stop();
      output.write(noise.take());
    },
  };
}

/** Starts a timer for each series, and returns the functions that stop the timers. */
function startCadences(
  series: readonly PreparedSeries[],
  noise: NoiseMeter,
  inFlight: InFlightSamples,
  output: LineWriter,
): readonly (() => void)[] {
  const startNs = process.hrtime.bigint();
  return series.map(({ definition, program }, index) =>
    startFixedRateTimer(startNs + startOffsetNs(series, index), definition.intervalMs, (tick) => {
      noise.observe(tick.lateMs, tick.lost);
      const taking = takeSample(definition.name, program, tick);
      inFlight.add({ definition, startNs: tick.startNs }, taking, (line) => output.write(line));
    }),
  );
}

/**
 * The series start at different times within the interval, but in small groups, because waking up the process is half the cost of a sample.
 */
const SERIES_PER_SLOT = 4;

function startOffsetNs(series: readonly PreparedSeries[], index: number): bigint {
  const slots = Math.ceil(series.length / SERIES_PER_SLOT);
  const intervalNs = (series[index]?.definition.intervalMs ?? 0) * 1e6;
  return BigInt(Math.round((intervalNs * (index % slots)) / slots));
}

const UNRECORDED_FIELDS = { sent: undefined, body: undefined };

async function takeSample(
  probe: string,
  program: SeriesProgram,
  tick: Tick,
): Promise<Extract<ProberLine, { type: 'sample' }> | undefined> {
  const reading = await program.take(tick);
  if (!reading) return undefined;
  return {
    t: String(tick.startNs),
    type: 'sample',
    probe,
    ok: reading.failure === undefined,
    lateMs: roundToThousandths(tick.lateMs),
    ...reading,
    ...UNRECORDED_FIELDS,
    durationMs: roundToThousandths(reading.durationMs),
    connectMs: reading.connectMs && roundToThousandths(reading.connectMs),
    tlsMs: reading.tlsMs && roundToThousandths(reading.tlsMs),
    firstByteMs: reading.firstByteMs && roundToThousandths(reading.firstByteMs),
  };
}
