// npm run bench:history [-- --journal night.jsonl.gz] [--run]
// Measures the time and memory of the commands that read earlier runs, after 30 and after 300 nights. --run adds `holdfast run`, in a lab.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { stateDirectory } from '../harness/hosts/state-directory.ts';
import { buildReportFromJournal } from '../harness/report/reports.ts';
import { median } from '../harness/report/trend/statistics.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { endOf, startHoldfast } from '../test/support/holdfast-command.ts';
import { ROOT } from './checkouts.ts';

const { values } = parseArgs({
  options: {
    journal: { type: 'string', default: join(ROOT, 'test/fixtures/example/night.jsonl.gz') },
    run: { type: 'boolean', default: false },
  },
});
const folder = mkdtempSync(join(tmpdir(), 'holdfast-history-'));
const USAGE_FILE = join(folder, 'usage.json');
const RECORD_USAGE = `import { writeFileSync } from 'node:fs';
const command = process.argv[1]?.endsWith('holdfast.mjs');
if (command) process.on('exit', () => writeFileSync(${JSON.stringify(USAGE_FILE)}, String(process.resourceUsage().maxRSS)));`;

const journal = gunzipSync(readFileSync(values.journal)).toString();
writeFileSync(join(folder, 'journal.jsonl'), journal);
const { result } = buildReportFromJournal(join(folder, 'journal.jsonl'));

/** The outages differ from night to night, because that decides how many runs are references. */
function addNight(reports: string, night: number): string {
  const startedAt = new Date(Date.UTC(2026, 0, 1 + night, 2)).toISOString();
  const id = `${startedAt.slice(0, 10).replaceAll('-', '')}-020000-0000`;
  const scenarios = result.scenarios.map((one, index) => {
    const factor = 1 + 0.15 * Math.sin(night * (index + 2));
    return {
      ...one,
      outages: one.outages.map((outage) => ({ ...outage, lowerMs: outage.lowerMs * factor })),
    };
  });
  mkdirSync(join(reports, id), { recursive: true });
  const run = { ...result.run, id, startedAt };
  writeFileSync(join(reports, id, 'result.json'), JSON.stringify({ ...result, run, scenarios }));
  return id;
}

async function measure(words: readonly string[], signal: AbortSignal): Promise<readonly [number, number]> {
  const startedMs = performance.now();
  const command = startHoldfast(stateDirectory(), ...words);
  if (words[0] === 'serve')
    command.child.stdout?.once('data', (line: string) => {
      void fetch(/http:\S+/.exec(line)?.[0] ?? '')
        .then((page) => page.text())
        .finally(() => command.child.kill('SIGINT'));
    });
  const { exitCode, stderr } = await endOf(command, signal);
  if (exitCode === 3 || exitCode === 4) throw new Error(stderr);
  return [(performance.now() - startedMs) / 1000, Number(readFileSync(USAGE_FILE, 'utf8')) / 1024];
}

/** Before each call another night arrives, as in a job. */
async function measureAfter(nights: number, signal: AbortSignal): Promise<Map<string, readonly number[]>> {
  const reports = join(folder, String(nights));
  for (let night = 0; night < nights; night += 1) addNight(reports, night);
  const figures = new Map<string, readonly number[]>();
  figures.set('first call', await measure(['trend', '--reports', reports], signal));
  const commands = [['trend', '--gate'], ['judge'], ['serve', '--port', '0']];
  let night = nights;
  for (const [name = '', ...words] of values.run
    ? [...commands, ['run', 'stop-keepalived-on-vip-holder']]
    : commands) {
    const tries: (readonly [number, number])[] = [];
    for (let left = name === 'run' ? 1 : 3; left > 0; left -= 1) {
      const id = addNight(reports, (night += 1));
      const judged = name === 'judge' ? [id] : [];
      if (name === 'judge')
        writeFileSync(join(reports, id, 'journal.jsonl'), journal.replace(result.run.id, id));
      tries.push(await measure([name, ...judged, ...words, '--reports', reports], signal));
    }
    figures.set(name, [median(tries.map(([s]) => s)), median(tries.map(([, mib]) => mib))]);
  }
  return figures;
}

async function compare(signal: AbortSignal): Promise<void> {
  process.env['NODE_OPTIONS'] = `--import=data:text/javascript,${encodeURIComponent(RECORD_USAGE)}`;
  const [month, year] = [await measureAfter(30, signal), await measureAfter(300, signal)];
  for (const [name, before] of month) {
    const cells = ['s', 'MiB'].map((unit, index) => {
      const [few = 0, many = 0] = [before[index], year.get(name)?.[index]];
      return `${few.toFixed(1)} → ${many.toFixed(1)} ${unit} (${(many / few).toFixed(2)})`.padEnd(30);
    });
    console.log(`${name.padEnd(12)}${cells.join('')}`);
  }
}

await runInterruptibly(new TerminalProgress({ plain: true }), (signal) =>
  compare(signal).finally(() => rmSync(folder, { recursive: true, force: true })),
);
