// The loss of a program and of a host, on every minor release that can be had without the download site.
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { minorVersionOf } from '../../../harness/domain/versions.ts';
import { startLab } from '../../../harness/index.ts';
import { CONDA_FORGE_VERSIONS } from '../../../harness/lab/images/profiles/packaged.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { OLD_KUBELET, problemsIn } from '../../support/verdicts.ts';

const SCENARIOS = ['kill-apiserver-on-vip-holder', 'power-off-vip-holder'];
const newestByMinor = new Map(CONDA_FORGE_VERSIONS.map((version) => [minorVersionOf(version), version]));

test.for([...newestByMinor])('v1.%i', async ([minor, kubernetes], { signal }) => {
  const lab = await startLab({ kubernetes, reports: keptFolder(`releases/${kubernetes}`) }, { signal });
  onTestFinished(async () => void (await lab.stop()));
  for (const scenario of SCENARIOS) await lab.run(scenario, { signal });
  const expected = minor <= 32 ? { accept: OLD_KUBELET } : {};
  expect(problemsIn(join(lab.folder, 'journal.jsonl'), SCENARIOS, expected)).toEqual([]);
});
