// The parts `degraded/…` of the night; by itself: npx tsx test/night/degraded/main.ts [state…]. On a degraded cluster, lint answers for each
// control-plane host; then that host is really switched off. Exit code 1 if a "yes" is wrong, or fewer than 9 of 10 answers are right.
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { runLabProgram } from '../../fixtures/lab-program.ts';
import type { LintReport } from '../../../harness/advise/lint-report.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { HoldfastError } from '../../../harness/util/errors.ts';
import { requireKnownName } from '../../../harness/util/suggest.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { runScript, withKubeconfig } from '../defects/trial.ts';
import { User } from '../distributions/as-a-user.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { awaitSame, giveObserverLogin, MASTERS, observe, whatWorks } from './outcome.ts';
import { type DegradedState, STATES } from './states.ts';

/** keepalived's check fails three times, 2 s apart, and an apiserver leaves the Service kubernetes within 25 s. */
const NOTICED_MS = 25_000;
/** keepalived's check succeeds twice, after HAProxy's. */
const TRUSTED_MS = 7_000;

interface Trial {
  readonly state: DegradedState;
  readonly host: string;
  readonly withHosts: boolean | undefined;
  readonly withKubeconfig: boolean | undefined;
  readonly afterS: number | undefined;
}

function rowOf({ state, host, withHosts, withKubeconfig: byApi, afterS }: Trial): string {
  const word = (survives: boolean | undefined): string =>
    survives === undefined ? 'cannot tell' : survives ? 'yes' : 'no';
  const outcome = afterS === undefined ? 'no' : `yes, within ${afterS} s`;
  return `| ${state.what} | ${host} | ${word(withHosts)} | ${word(byApi)}${state.needsHosts ? ' (not about this)' : ''} | ${outcome} |`;
}

async function tryState(
  lab: Testbed,
  user: User,
  state: DegradedState,
  signal: AbortSignal,
): Promise<readonly Trial[]> {
  const { put = {}, afterBoot = {}, off } = state;
  const hosts = MASTERS.filter((host) => host !== off);
  const healthy = await whatWorks(lab, MASTERS);
  for (const [host, script] of Object.entries(put)) await runScript(lab, host, script);
  if (off !== undefined) await lab.power(off).off();
  await sleep(NOTICED_MS, undefined, { signal });
  const degraded = await whatWorks(lab, hosts);
  const reports = await Promise.all([user.lint(), withKubeconfig(lab, (flags) => user.lint(flags))]);
  const trials: Trial[] = [];
  // The holder of the VIP and leader of etcd comes last, so that the others meet the state as it was put.
  for (const host of hosts.toReversed()) {
    const [withHosts, byApi] = reports.map(
      (report: LintReport) => report.hosts?.find((one) => one.host === host)?.survives,
    );
    await lab.power(host).off();
    const trial = { state, host, withHosts, withKubeconfig: byApi, afterS: await observe(lab) };
    console.log(rowOf(trial));
    trials.push(trial);
    await lab.power(host).on(signal);
    if (afterBoot[host]) await runScript(lab, host, afterBoot[host]);
    if (host === hosts[0]) break;
    await awaitSame(lab, hosts, degraded, signal);
    await sleep(TRUSTED_MS, undefined, { signal });
  }
  if (off !== undefined) await lab.power(off).on(signal);
  for (const host of Object.keys(put).toReversed()) await runScript(lab, host, 'take_out');
  await awaitSame(lab, MASTERS, healthy, signal);
  return trials;
}

process.exitCode = await runLabProgram(() => {
  const { positionals } = parseArgs({ allowPositionals: true });
  const names =
    positionals.length > 0
      ? positionals.map((name) => requireKnownName(Object.keys(STATES), 'state', name))
      : Object.keys(STATES);
  return {
    title: 'degraded clusters',
    keep: false,
    make: async (where) => {
      const folder = keptFolder('degraded');
      const cluster = await makeForeignCluster({ ...where, variant: 'balanced', folder });
      const user = new User(cluster, folder, where.signal);
      await user.attach();
      await giveObserverLogin(cluster.lab);
      if ((await observe(cluster.lab)) === undefined)
        throw new HoldfastError('the healthy cluster does not work');
      console.log(
        '| state | lost host | lint --cluster | lint --context | survived |\n| --- | --- | --- | --- | --- |',
      );
      const trials: Trial[] = [];
      for (const state of names.flatMap((name) => STATES[name] ?? []))
        trials.push(...(await tryState(cluster.lab, user, state, where.signal)));
      const right = trials.filter(({ withHosts, afterS }) => withHosts === (afterS !== undefined));
      const harmful = trials.filter(
        (one) => one.afterS === undefined && (one.withHosts || (one.withKubeconfig && !one.state.needsHosts)),
      );
      const summary = `${right.length} of ${trials.length} answers are right, and ${harmful.length} "yes" are wrong`;
      if (harmful.length > 0 || right.length < 0.9 * trials.length)
        throw new HoldfastError(`${summary}; see ${folder}`);
      return summary;
    },
  };
});
