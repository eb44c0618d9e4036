// The part releases of the night; by itself: npx tsx test/compatibility/main.ts. Runs two scenarios on every minor release that
// can be had without the download site. Exit code 1 if one fails otherwise than expected of its release.
import { join } from 'node:path';
import { CONDA_FORGE_VERSIONS } from '../../harness/lab/images/profiles/packaged.ts';
import { runScenarios } from '../../harness/run/run.ts';
import { EXIT_CODES } from '../../harness/util/errors.ts';
import { keptFolder } from '../support/kept-folder.ts';
import { runProgram } from '../support/program.ts';
import { type Expected, problemsIn, weakness } from '../support/verdicts.ts';

/** The loss of a program and of a host. */
const SCENARIOS = ['kill-apiserver-on-vip-holder', 'power-off-vip-holder'];

/** Up to v1.32, the kubelet of a former holder keeps its connections from the VIP (docs/findings.md, "Nodes"). */
function expectedOf(minor: number): Expected {
  return minor <= 32
    ? {
        accept: weakness(
          'connections-from-the-vip',
          ['kill-apiserver-on-vip-holder'],
          120,
          'kubelet uses the VIP.',
        ),
      }
    : {};
}

await runProgram(async ({ note, signal }) => {
  const reports = keptFolder('releases');
  const verdicts: string[] = [];
  const problems: string[] = [];
  const newestByMinor = new Map(
    CONDA_FORGE_VERSIONS.map((version) => [Number(version.split('.')[1]), version]),
  );
  for (const [minor, version] of newestByMinor) {
    const request = { scenarios: SCENARIOS, kubernetes: version, retries: 0, reports };
    const { result, folder } = await runScenarios(request, { note, signal });
    signal.throwIfAborted();
    verdicts.push(`${version} ${result.verdict}`);
    problems.push(...problemsIn(join(folder, 'journal.jsonl'), SCENARIOS, expectedOf(minor)));
  }

  console.log([...problems, verdicts.join(', ')].join('\n'));
  return problems.length === 0 ? EXIT_CODES.pass : EXIT_CODES.fail;
});
