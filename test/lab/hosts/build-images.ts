// Builds the images that tests on hosts need, so that a new machine can do that beside the tests without hosts.
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { prepareImages, withDockerEngine } from '../../../harness/run/labs/prepare-images.ts';
import { EXIT_CODES } from '../../../harness/util/errors.ts';
import { TerminalProgress } from '../../../harness/util/terminal-progress.ts';
import { runProgram } from '../../support/program.ts';

await runProgram(async ({ signal }) => {
  const progress = new TerminalProgress({ plain: true });
  await withDockerEngine(() =>
    prepareImages(DEFAULT_PROFILE, (title, work) => progress.phase(title, work), signal),
  );
  return EXIT_CODES.pass;
});
