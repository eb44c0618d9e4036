// The part `remedies-on-cluster` of the night. Follows the remedies of findings and of causes on the test cluster. Afterwards lint has to
// find nothing that the remedies did not announce, and the cluster has to pass a failover.
import { runLabProgram } from '../../fixtures/lab-program.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import type { LintFinding } from '../../../harness/domain/finding.ts';
import { HoldfastError } from '../../../harness/util/errors.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { awaitCalm, runScript } from '../defects/trial.ts';
import { User } from '../../support/clusters/as-a-user.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';
import { CAUSE_REMEDIES, RESTART } from './causes.ts';
import { type FollowedRemedy, REMEDY_ROUNDS, type Scripts } from './findings.ts';

/** The scripts set flags in manifests only, which lint rightly reports. */
const SET_BY_HAND = 'flags-not-in-kubeadm-config';
const ANNOUNCED = Object.values(CAUSE_REMEDIES).flatMap(({ brings }) => brings ?? []);
const FAILOVER = 'kill-apiserver-on-vip-holder';

/** Collects what goes wrong, because a second try needs a new cluster. */
class Trial {
  readonly problems: string[] = [];
  readonly #lab: Testbed;
  readonly #user: User;
  readonly #before: readonly LintFinding[];

  constructor(lab: Testbed, user: User, before: readonly LintFinding[]) {
    this.#lab = lab;
    this.#user = user;
    this.#before = before;
  }

  async tryRemedies(round: readonly FollowedRemedy[]): Promise<void> {
    await this.#run(round.map(({ put }) => put));
    const { findings } = await this.#user.lint();
    for (const { ids, says } of round)
      for (const id of ids) {
        const remedies = findings.filter((one) => one.id === id).map(({ remedy }) => remedy);
        if (!remedies.some((one) => one.includes(says)))
          this.#note(`${id} does not advise "${says}", but: ${remedies[0] ?? 'nothing'}`);
      }
    await this.follow(
      round.flatMap(({ ids }) => ids),
      round.map(({ follow }) => follow),
    );
  }

  async follow(names: readonly string[], scripts: readonly Scripts[]): Promise<void> {
    await this.#run(scripts);
    await awaitCalm(this.#lab);
    const { findings, notChecked } = await this.#user.lint();
    console.log(`followed: ${names.join(', ')}`);
    const added = findings.filter(
      ({ id, severity }) =>
        id !== SET_BY_HAND &&
        !(severity === 'note' && ANNOUNCED.includes(id)) &&
        this.#before.every((one) => one.id !== id),
    );
    for (const text of [...added.map(({ id, what }) => `${id}: ${what}`), ...notChecked])
      this.#note(`afterwards: ${text}`);
  }

  async #run(scripts: readonly Scripts[]): Promise<void> {
    for (const [host, script] of scripts.flatMap((one) => Object.entries(one)))
      await runScript(this.#lab, host, script).catch((error: unknown) =>
        this.#note(`${script} on ${host}: ${String(error).slice(-400)}`),
      );
  }

  #note(problem: string): void {
    console.log(`  ${problem}`);
    this.problems.push(problem);
  }
}

process.exitCode = await runLabProgram(() => ({
  title: 'remedies',
  keep: false,
  make: async (where) => {
    const folder = keptFolder('remedies');
    const cluster = await makeForeignCluster({ ...where, variant: 'systemd', way: 'management', folder });
    const user = new User(cluster, folder, where.signal);
    await user.attach();
    const trial = new Trial(cluster.lab, user, (await user.lint()).findings);
    const causes = Object.entries(CAUSE_REMEDIES).filter(([, { follow }]) => follow);
    const scripts = new Set(causes.map(([, { follow = {} }]) => follow));
    await trial.follow(
      causes.map(([name]) => name),
      [...scripts, RESTART],
    );
    for (const round of REMEDY_ROUNDS) await trial.tryRemedies(round);
    await user.run(FAILOVER);
    const problems = [
      ...trial.problems,
      ...user.journals.flatMap((journal) => problemsIn(journal, [FAILOVER])),
    ];
    if (problems.length > 0) throw new HoldfastError(`${problems.join('\n')}\nsee ${folder}`);
    return `no finding after any remedy; with all of them, ${FAILOVER} passes`;
  },
}));
