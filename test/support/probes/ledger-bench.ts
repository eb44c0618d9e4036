// The ledger writer and watch with an API whose failures are scripted. Everything it starts ends with the test.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { createSeriesPrograms } from '../../../harness/measure/prober/programs/index.ts';
import type { ProbeReading, SeriesProgram } from '../../../harness/measure/prober/series.ts';
import { parseTlsMaterial } from '../../../harness/measure/prober/transport/tls-material.ts';
import type { ProberConfig, ProberEvent } from '../../../harness/measure/probes/protocol.ts';
import type { ProbeDefinition } from '../../../harness/record/events.ts';
import { type ApiObject, ScriptedApi } from './scripted-api.ts';
import { type Certificate, makeCertificate } from './scripted-servers.ts';

export const CONFIG_MAPS = '/api/v1/namespaces/holdfast/configmaps';
/** For a test that waits for a timeout. */
export const LEDGER_TIMEOUT_MS = 1_000;

type WatchSeen = Extract<ProberEvent, { type: 'watch' }>;

export class LedgerBench {
  readonly api: ScriptedApi;
  readonly writer: SeriesProgram;
  readonly watch: SeriesProgram;
  readonly seen: WatchSeen[] = [];

  static async make(timeoutMs = 10_000): Promise<LedgerBench> {
    const folder = await mkdtemp(join(tmpdir(), 'holdfast-ledger-'));
    const certificate = await makeCertificate(folder, 'apiserver');
    const bench = new LedgerBench(certificate, await ScriptedApi.start(certificate), timeoutMs);
    onTestFinished(async () => {
      await bench.watch.stop?.();
      await bench.api.close();
      await rm(folder, { recursive: true });
    });
    return bench;
  }

  private constructor(certificate: Certificate, api: ScriptedApi, timeoutMs: number) {
    this.api = api;
    const config: ProberConfig = {
      probes: [definition(api, 'append', timeoutMs), definition(api, 'watch', timeoutMs)],
      caPem: certificate.cert,
      client: { certPem: certificate.cert, keyPem: certificate.key },
      ledger: { id: 'try', keys: 3 },
      maxDurationMs: 10_000,
    };
    const tls = parseTlsMaterial(config);
    const say = (seen: ProberEvent): void => {
      if (seen.type === 'watch') this.seen.push(seen);
    };
    const settings = config.probes.map((one) => ({ definition: one, config, tls, say }));
    [this.writer, this.watch] = createSeriesPrograms(settings) as [SeriesProgram, SeriesProgram];
  }

  append(): Promise<ProbeReading> {
    return this.writer.take(tick()) as Promise<ProbeReading>;
  }

  watched(): Promise<ProbeReading | undefined> {
    return this.watch.take(tick());
  }

  records(): readonly ApiObject[] {
    return this.api.objects(CONFIG_MAPS);
  }

  recordNumbers(): readonly number[] {
    return this.records().map(({ metadata }) => Number(metadata.labels?.['holdfast.record']));
  }

  revisionOf(record: number): number {
    const object = this.records().find(
      ({ metadata }) => metadata.labels?.['holdfast.record'] === `${record}`,
    );
    return Number(object?.metadata.resourceVersion);
  }
}

function tick(): { readonly startNs: bigint; readonly lateMs: number; readonly lost: number } {
  return { startNs: process.hrtime.bigint(), lateMs: 0, lost: 0 };
}

function definition({ url }: ScriptedApi, task: 'append' | 'watch', timeoutMs: number): ProbeDefinition {
  return {
    name: task === 'append' ? 'api-write' : 'api-watch',
    kind: 'https',
    url: `${url}${CONFIG_MAPS}`,
    connection: 'reused',
    intervalMs: 50,
    timeoutMs,
    capability: task === 'append' ? 'api-write' : 'api-watch',
    authenticated: true,
    task,
  };
}
