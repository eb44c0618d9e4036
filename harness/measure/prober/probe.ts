// Runs all series of a prober, and writes their samples to its output.
import type { ClientIdentity } from '../../kube/client.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import type { Mark, ProberConfig, ProberLine } from '../probes/protocol.ts';
import { startCadence, type Tick } from './cadence.ts';
import { startClusterWatch } from './cluster/watch-process.ts';
import type { LineWriter } from './line-writer.ts';
import { NoiseMeter, round } from './noise.ts';
import { type Prepared, Programs } from './programs/index.ts';
import type { Say, SeriesProgram } from './series.ts';
import { msSince } from './transport/exchange.ts';
import { tlsMaterial } from './transport/tls-material.ts';
import { UnderWay } from './under-way.ts';

const NOISE_WINDOW_MS = 5000;

export interface Probing {
  mark(mark: Mark): Promise<void>;
  /** Replaces the credentials of authenticated probes. */
  renew(client: ClientIdentity): void;
  /** Stops probing, and resolves when the running samples have finished. */
  stop(): Promise<void>;
}

export async function startProbing(config: ProberConfig, output: LineWriter): Promise<Probing> {
  const tls = tlsMaterial(config);
  const now = (): string => String(process.hrtime.bigint());
  const say: Say = (seen, atNs) => output.write({ t: atNs === undefined ? now() : String(atNs), ...seen });
  const programs = new Programs({ config, tls, say });
  const first = await programs.prepare(config.probes);
  const { clusterWatch, ledger } = config;
  const watching = clusterWatch && startClusterWatch(config, output);
  const noise = new NoiseMeter();
  const underWay = new UnderWay();
  const startCadences = (series: readonly Prepared[]): readonly (() => void)[] => {
    const startNs = process.hrtime.bigint();
    return series.map(({ definition, program }, index) =>
      startCadence(startNs + phaseNs(series, index), definition.intervalMs, (tick) => {
        noise.observe(tick.lateMs, tick.lost);
        const taking = takeSample(definition.name, program, tick);
        underWay.add({ definition, startNs: tick.startNs }, taking, (line) => output.write(line));
      }),
    );
  };
  let cadences = startCadences(first);
  let switching = Promise.resolve();
  const switchTo = async (probes: readonly ProbeDefinition[]): Promise<void> => {
    const series = await programs.prepare(probes);
    for (const end of cadences) end();
    cadences = startCadences(series);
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
      for (const { definition, startNs: atNs } of await underWay.settle(healedNs)) {
        say({ type: 'sample.pending', probe: definition.name, waitedMs: round(msSince(atNs)) }, atNs);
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
      await underWay.settle();
      await Promise.all(programs.all.map(async (program) => program.stop?.()));
      await watching?.stop();
      output.write(noise.take());
    },
  };
}

/**
 * The series start at different times within the interval, but in small groups, because waking up the process is half the cost of a sample.
 */
const SERIES_PER_SLOT = 4;

function phaseNs(series: readonly Prepared[], index: number): bigint {
  const slots = Math.ceil(series.length / SERIES_PER_SLOT);
  const intervalNs = (series[index]?.definition.intervalMs ?? 0) * 1e6;
  return BigInt(Math.round((intervalNs * (index % slots)) / slots));
}

const NOT_RECORDED = { sent: undefined, body: undefined };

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
    lateMs: round(tick.lateMs),
    ...reading,
    ...NOT_RECORDED,
    durationMs: round(reading.durationMs),
    connectMs: reading.connectMs && round(reading.connectMs),
    tlsMs: reading.tlsMs && round(reading.tlsMs),
    firstByteMs: reading.firstByteMs && round(reading.firstByteMs),
  };
}
