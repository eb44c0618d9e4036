// A part of the night: two scenarios from nothing to a verdict on one virtual machine, in a network without a way out.
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { prepareVmBox, withDockerEngine } from '../../../harness/run/labs/prepare-images.ts';
import { EXIT_CODES } from '../../../harness/util/errors.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { ensurePackages } from '../../support/debian-packages.ts';
import { isolate, remove, runIsolated } from './isolation.ts';
import { VAGRANT_PACKAGES } from './packages.ts';

const RUN = `run kill-apiserver power-off-master --provider vagrant --topology single --retries 0 --verbose --kubernetes ${DEFAULT_PROFILE.kubernetesVersion}`;

await ensurePackages(VAGRANT_PACKAGES);
// Its packages cannot be downloaded in there.
const box = await withDockerEngine(() =>
  prepareVmBox(DEFAULT_PROFILE, (_, work) => work(silentProgress), new AbortController().signal, undefined),
);
const isolation = await isolate();
try {
  process.exitCode = await runIsolated(isolation, [process.execPath, 'bin/holdfast.mjs', ...RUN.split(' ')], {
    HOLDFAST_STATE_DIR: `${isolation.folder}/state`,
    HOLDFAST_VAGRANT_BOX: box,
    HOLDFAST_VAGRANT_CPUS: '2',
    VAGRANT_HOME: `${isolation.folder}/vagrant`,
    VAGRANT_DEFAULT_PROVIDER: 'libvirt',
  });
} finally {
  for (const problem of await remove(isolation)) {
    console.error(`left behind: ${problem}`);
    process.exitCode = EXIT_CODES.fail;
  }
}
