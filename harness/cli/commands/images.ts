// holdfast images: builds, pushes, lists and removes host images. Building installs and starts a Docker Engine if needed.
import type { Command } from 'commander';
import type Docker from 'dockerode';
import {
  type ImageListing,
  listImages,
  removeBoxes,
  type RemovedImages,
  removeImages,
  parseImageRepository,
} from '../../lab/images/index.ts';
import { findEngine, noEngineError } from '../../lab/providers/engine/engine.ts';
import { profileNotes, profileFromFlags } from '../../run/labs/choose-profile.ts';
import { chooseHostPrograms } from '../../run/labs/choose-programs.ts';
import {
  vmBoxFolder,
  prepareImages,
  publishImages,
  withDockerEngine,
} from '../../run/labs/prepare-images.ts';
import { PROFILE_OPTIONS, type ProfileFlags } from '../../run/options/options.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { addFlags, jsonFlag } from '../flags/options.ts';
import { alignColumns, type OutputFormat, printResult, type ProgressFlags } from '../terminal/outputs.ts';

interface OutputFlag {
  readonly output?: OutputFormat;
}

export function defineCommand(images: Command): void {
  addFlags(images.command('build'), PROFILE_OPTIONS)
    .description('pull or build missing images')
    .addOption(jsonFlag('print JSON: {"host": tag, "observer": tag}'))
    .addHelpText(
      'after',
      '\nBuild logs are kept in the folder image-logs of the state directory: HOLDFAST_STATE_DIR if it is set, otherwise /var/lib/holdfast\n' +
        'for root and ~/.local/state/holdfast (or $XDG_STATE_HOME/holdfast) for other users.\n\nExamples:\n  holdfast images build',
    )
    .action(buildImagesAction);
  addFlags(images.command('push <repository>'), PROFILE_OPTIONS)
    .description('push the images to a registry, from which other machines can pull them')
    .addOption(jsonFlag('print JSON: {repository, digests: {tag: digest}}'))
    .addHelpText('after', '\nExamples:\n  holdfast images push registry.example.com/tools/holdfast')
    .action(pushImagesAction);
  images
    .command('list')
    .description('list holdfast images')
    .addOption(jsonFlag('print JSON: {"images": [{name, tag, id, sizeBytes, createdAt}]}'))
    .addHelpText('after', '\nExamples:\n  holdfast images list')
    .action(async ({ output }: OutputFlag) => {
      const found = await listImages(await requireRunningEngine());
      printResult(output, { images: found }, renderImageList(found));
    });
  images
    .command('remove')
    .description('remove all holdfast images that no container uses, and all boxes for virtual machines')
    .addOption(jsonFlag('print JSON: {removed, freedBytes, kept: [{image, reason}]}'))
    .addHelpText('after', '\nExamples:\n  holdfast down && holdfast images remove')
    .action(async ({ output }: OutputFlag) => {
      const images = await removeImages(await requireRunningEngine());
      const boxes = await removeBoxes(vmBoxFolder());
      const removed = [...images.removed, ...boxes.removed];
      const outcome = { ...images, removed, freedBytes: images.freedBytes + boxes.freedBytes };
      printResult(output, outcome, renderRemovedImages(outcome));
    });
}

async function buildImagesAction(flags: ProgressFlags & ProfileFlags): Promise<void> {
  const { output, mirror } = flags;
  const { profile: wanted, notes } = await chooseHostPrograms(await profileFromFlags(flags), flags);
  const progress = new TerminalProgress(flags);
  for (const note of [...profileNotes(wanted), ...notes]) progress.note(note);
  const images = await runInterruptibly(progress, (signal) =>
    withDockerEngine(() =>
      prepareImages(wanted, (title, work) => progress.phase(title, work), signal, { mirror }),
    ),
  );
  printResult(output, images, `host ${images.host}\nobserver ${images.observer}`);
}

async function pushImagesAction(repository: string, flags: ProgressFlags & ProfileFlags): Promise<void> {
  parseImageRepository(repository, 'images push');
  const { output, mirror } = flags;
  const { profile, notes } = await chooseHostPrograms(await profileFromFlags(flags), flags);
  const progress = new TerminalProgress(flags);
  for (const note of [...profileNotes(profile), ...notes]) progress.note(note);
  const pushed = await runInterruptibly(progress, (signal) =>
    withDockerEngine(() =>
      publishImages(profile, (title, work) => progress.phase(title, work), signal, { mirror, repository }),
    ),
  );
  const tags = Object.keys(pushed.digests ?? {}).map((tag) => `pushed ${repository}:${tag}`);
  printResult(
    output,
    pushed,
    [...tags, `on other machines: HOLDFAST_IMAGE_REGISTRY=${repository}`].join('\n'),
  );
}

async function requireRunningEngine(): Promise<Docker> {
  const docker = await findEngine();
  if (!docker) throw noEngineError();
  return docker;
}

function renderImageList(images: readonly ImageListing[]): string {
  if (images.length === 0) return 'no images';
  return alignColumns(
    images.map(({ tag, id, sizeBytes, createdAt }) => [
      tag ?? id.slice(0, 19),
      formatMegabytes(sizeBytes).padStart(9),
      createdAt.toISOString().slice(0, 16),
    ]),
  ).join('\n');
}

function renderRemovedImages({ removed, freedBytes, kept }: RemovedImages): string {
  const lines = [
    ...removed.map((image) => `removed ${image}`),
    ...kept.map(({ image, reason }) => `kept ${image}: ${reason}`),
  ];
  return lines.length === 0
    ? 'no images to remove'
    : [...lines, `${formatMegabytes(freedBytes)} freed`].join('\n');
}

function formatMegabytes(bytes: number): string {
  return `${Math.round(bytes / 1e6)} MB`;
}
