// Clients that use the API as kubelets, controllers and operators do: they renew leases, create, change, delete and list objects, and
// watch them. They run on the observer as a single file without dependencies (Node ≥ 18), in a process apart from the prober.
import { createInterface } from 'node:readline';
import type { LoadClientConfig, LoadReport } from '../levels.ts';
import { AdaptiveRequestRate } from './pace.ts';
import { ApiLoadGenerator } from './workload.ts';

const SEND_INTERVAL_MS = 50;
const REPORT_INTERVAL_MS = 1_000;
/** Limits the requests in flight to this many seconds' worth, so that they do not pile up on a server that hangs. */
const MAX_BACKLOG_S = 1;

/** Rounds to two significant digits, so that the latency histograms in reports stay small. */
function roundLatency(ms: number): number {
  return Number(ms.toPrecision(2));
}

class RequestCounter {
  requests = 0;
  failures = 0;
  latenciesMs: Record<string, number> = {};

  add(isGood: boolean, durationMs: number): void {
    this.requests += 1;
    if (!isGood) this.failures += 1;
    else this.latenciesMs[roundLatency(durationMs)] = (this.latenciesMs[roundLatency(durationMs)] ?? 0) + 1;
  }
}

async function main(): Promise<void> {
  const input = createInterface({ input: process.stdin });
  const line = await new Promise<string>((resolve) => input.once('line', resolve));
  const config = JSON.parse(line) as LoadClientConfig;
  input.once('close', () => process.exit(0));
  setTimeout(() => process.exit(0), config.maxDurationMs);
  process.stdout.on('error', () => process.exit(0));

  const workload = new ApiLoadGenerator(config);
  const pace = new AdaptiveRequestRate(config.perS);
  let counter = new RequestCounter();
  let inFlight = 0;
  let due = 0;
  let lastMs = performance.now();
  const send = (): void => {
    const nowMs = performance.now();
    due += ((nowMs - lastMs) / 1_000) * pace.perS;
    lastMs = nowMs;
    for (; due >= 1; due -= 1) {
      if (inFlight >= Math.max(5, MAX_BACKLOG_S * pace.perS)) continue;
      inFlight += 1;
      const startMs = performance.now();
      void workload.next().then((isGood) => {
        inFlight -= 1;
        counter.add(isGood, performance.now() - startMs);
      });
    }
  };
  let isFilled = false;
  void workload.fill().then(() => {
    isFilled = true;
    lastMs = performance.now();
    workload.watch();
    setInterval(send, SEND_INTERVAL_MS);
  });

  let cpu = process.cpuUsage();
  let reportedMs = performance.now();
  setInterval(() => {
    const nowMs = performance.now();
    const used = process.cpuUsage(cpu);
    cpu = process.cpuUsage();
    const { requests, failures, latenciesMs } = counter;
    const report: LoadReport = {
      ...{ windowMs: Math.round(nowMs - reportedMs), requests, failures, latenciesMs },
      ...{ cpuMs: Math.round((used.user + used.system) / 1_000), allowedPerS: Math.round(pace.perS) },
      objects: workload.objects,
    };
    reportedMs = nowMs;
    counter = new RequestCounter();
    if (isFilled) pace.adapt();
    process.stdout.write(`${JSON.stringify(report)}\n`);
  }, REPORT_INTERVAL_MS);
}

// Ctrl-C and a hangup also reach this process if holdfast started it on the same terminal. They are ignored, because holdfast decides when
// the load ends.
for (const signal of ['SIGINT', 'SIGHUP']) process.on(signal, () => undefined);
await main();
