// The parts distributions/… of the night; by itself: npx tsx test/night/distributions/main.ts [--only name[,name]] [--kube-vip file] [--k0s file]
// Builds a cluster of each distribution, or its stand-in, and uses holdfast on it.
// Exit code 1 if a command fails, a scenario ends otherwise than clusters.ts expects, or a cluster is not left as it was.
import { parseArgs } from 'node:util';
import { runLabProgram } from '../../fixtures/lab-program.ts';
import { EXIT_CODES, HoldfastError } from '../../../harness/util/errors.ts';
import { requireKnownName } from '../../../harness/util/suggest.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { talosAccess } from '../clusters/pod-access.ts';
import { User } from './as-a-user.ts';
import { type Subject, SUBJECTS } from './clusters.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    'kube-vip': { type: 'string' },
    k0s: { type: 'string' },
  },
});

function tryOn(subject: Subject): Promise<number> {
  const { name, variant, program } = subject;
  const [k0s, kubeVip] = (['k0s', 'kube-vip'] as const).map((one) =>
    one === program ? values[one] : undefined,
  );
  return runLabProgram(() => ({
    title: name,
    keep: false,
    make: async (where) => {
      const folder = keptFolder(`distributions/${name}`);
      const cluster = await makeForeignCluster({
        ...where,
        variant,
        way: 'management',
        k0s,
        kubeVip,
        folder,
      });
      const user = new User(cluster, folder, where.signal);
      const access = variant === 'Talos' ? await talosAccess(cluster.lab, folder) : undefined;
      try {
        await user.attach([cluster.inventory, ...(access?.flags ?? [])]);
        await user.requireNoDefects();
        await user.runAll();
        await user.healAfterKill();
        await user.detach();
      } finally {
        access?.close();
      }
      const problems = user.journals.flatMap((journal) => problemsIn(journal, undefined, subject));
      if (problems.length > 0) throw new HoldfastError(problems.join('\n'));
      const standIn =
        program === 'kube-vip' && kubeVip === undefined ? ', with the stand-in for kube-vip' : '';
      return `${name}${standIn}: attached, tested, healed after a kill, and detached without a change`;
    },
  }));
}

const names = SUBJECTS.map(({ name }) => name);
const chosen = values.only?.split(',').map((name) => requireKnownName(names, 'cluster', name)) ?? names;
for (const subject of SUBJECTS.filter(({ name }) => chosen.includes(name))) {
  const { name, program, needsProgram } = subject;
  if (needsProgram && program && values[program] === undefined) {
    console.error(`${name} is left out: name the program ${program} with --${program}`);
    process.exitCode ??= EXIT_CODES.environment;
    continue;
  }
  const exitCode = await tryOn(subject);
  if (exitCode !== EXIT_CODES.pass) process.exitCode = exitCode > 128 ? exitCode : EXIT_CODES.fail;
  if (exitCode > 128) break;
}
