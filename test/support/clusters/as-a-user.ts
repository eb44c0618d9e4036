// Does with a cluster what its administrator would do, on the command line: attach, lint, run and detach.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { LintReport } from '../../../harness/advise/lint-report.ts';
import { runResultSchema, type ScenarioResult } from '../../../harness/judge/result/result.ts';
import { EXIT_CODES, HoldfastError } from '../../../harness/util/errors.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import type { ForeignCluster } from './foreign-cluster.ts';
import { type Ended, endOf, type Started, startHoldfast } from '../holdfast-command.ts';
import { stateOf } from './out-of-band.ts';

const CLUSTER = ['--cluster', 'foreign'];
const CONSENT = [...CLUSTER, '--yes-break', 'foreign'];
const SETTLED_WITHIN_MS = 90_000;

export class User {
  /** Of each run. */
  readonly journals: string[] = [];
  readonly #cluster: ForeignCluster;
  readonly #folder: string;
  readonly #signal: AbortSignal | undefined;
  #before: Readonly<Record<string, readonly string[]>> = {};

  /** @param folder for holdfast's state, its reports, and the output of each command */
  constructor(cluster: ForeignCluster, folder: string, signal?: AbortSignal) {
    this.#cluster = cluster;
    this.#folder = folder;
    this.#signal = signal;
  }

  /** @returns what holdfast says about the cluster */
  async attach(words: readonly string[] = [this.#cluster.inventory]): Promise<string> {
    this.#before = await this.#state();
    return (await this.#succeed('attach', ...words)).stdout;
  }

  /** @returns what a run without names would do */
  async preview(): Promise<string> {
    return (await this.#succeed('run', ...CLUSTER, '--dry-run')).stdout;
  }

  async lint(subject: readonly string[] = CLUSTER): Promise<LintReport> {
    const { stdout, stderr } = await this.#start('lint', ...subject, '--json').ended;
    const [report] = JSON.parse(stdout || '[]') as LintReport[];
    if (!report) throw new HoldfastError(`holdfast lint: ${stderr}`);
    writeFileSync(join(this.#folder, 'commands.log'), stdout, { flag: 'a' });
    return report;
  }

  /** Findings without a proof are about the design. @throws HoldfastError */
  async requireNoDefects(subject?: readonly string[]): Promise<void> {
    const { findings, notChecked } = await this.lint(subject);
    const found = findings.filter(({ proof, severity }) => proof !== undefined && severity !== 'note');
    const problems = [...found.map(({ what, proof }) => `${what} (${proof})`), ...notChecked];
    if (problems.length > 0)
      throw new HoldfastError(`holdfast lint on a healthy cluster: ${problems.join('; ')}`);
  }

  /** @returns the error; empty unless the run is refused */
  async refusalOf(scenario: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#start(
      'run',
      scenario,
      ...CONSENT,
      ...this.#reports(),
      '--quiet',
      '--json',
    ).ended;
    if (exitCode === EXIT_CODES.usage) return stderr;
    // What depends on the state of the cluster is refused just before the fault.
    const [result] = runResultSchema.parse(JSON.parse(stdout)).scenarios;
    const completion = result?.checks.find(({ name }) => name === 'scenario-completed');
    return result?.faults.length === 0 ? (completion?.explanation ?? '') : '';
  }

  /** @throws HoldfastError if the run is refused */
  async run(...names: readonly string[]): Promise<readonly ScenarioResult[]> {
    const { stdout, stderr } = await this.#start(
      'run',
      ...names,
      ...CONSENT,
      ...this.#reports(),
      '--retries',
      '0',
      '--json',
    ).ended;
    if (stdout === '') throw new HoldfastError(`holdfast run: ${stderr}`);
    const { run, scenarios } = runResultSchema.parse(JSON.parse(stdout));
    this.journals.push(join(this.#folder, 'reports', run.id, 'journal.jsonl'));
    return scenarios;
  }

  /** @throws WaitTimeoutError with the differences, unless the cluster is as it was before */
  async detach(): Promise<void> {
    await this.#succeed('down', ...CLUSTER);
    await waitFor('the former state', { timeoutMs: SETTLED_WITHIN_MS, intervalMs: 2_000 }, async () => {
      const now = await this.#state();
      if (isDeepStrictEqual(now, this.#before)) return { done: true };
      const differences = Object.entries(now).flatMap(([place, lines]) => {
        const former = this.#before[place] ?? [];
        const [added, removed] = [without(lines, former), without(former, lines)];
        return [...added.map((line) => `${place} + ${line}`), ...removed.map((line) => `${place} - ${line}`)];
      });
      return { missing: differences.join('; ') };
    });
  }

  /** Without the VIP, which any control-plane node may have, and the rule with which k0s redirects it there. */
  async #state(): Promise<Readonly<Record<string, readonly string[]>>> {
    const { lab } = this.#cluster;
    const vip = `${lab.descriptor.topology.vip.address}/32`;
    const redirect = `-A PREROUTING -d ${vip} -p tcp -m tcp --dport 6443 -j REDIRECT --to-ports 6444`;
    const places = Object.entries(await stateOf(lab));
    return Object.fromEntries(
      places.map(([place, lines]) => [place, lines.filter((line) => line !== vip && line !== redirect)]),
    );
  }

  #reports(): readonly string[] {
    return ['--reports', join(this.#folder, 'reports')];
  }

  #start(...words: readonly string[]): Started {
    this.#signal?.throwIfAborted();
    const started = startHoldfast(join(this.#folder, 'state'), ...words);
    const log = (text: string): void =>
      writeFileSync(join(this.#folder, 'commands.log'), text, { flag: 'a' });
    log(`$ holdfast ${words.join(' ')}\n`);
    started.child.stderr?.on('data', log);
    if (!words.includes('--json')) started.child.stdout?.on('data', log);
    return { ...started, ended: endOf(started, this.#signal) };
  }

  async #succeed(...words: readonly string[]): Promise<Ended> {
    const ended = await this.#start(...words).ended;
    if (ended.exitCode !== 0) throw new HoldfastError(`holdfast ${words.join(' ')}: ${ended.stderr}`);
    return ended;
  }
}

function without(lines: readonly string[], others: readonly string[]): readonly string[] {
  return lines.filter((line) => !others.includes(line));
}
