// holdfast images: builds, pushes, lists and removes host images. Building installs and starts a Docker Engine if needed.
import type { Command } from 'commander';
import type Docker from 'dockerode';
import {
  type ImageListing,
  listImages,
  removeBoxes,
  type RemovedImages,
  removeImages,
  repositoryFrom,
} from '../../lab/images/index.ts';
import { findEngine, noEngineError } from '../../lab/providers/engine/engine.ts';
import { notesOf, profileFrom } from '../../run/labs/choose-profile.ts';
import { boxFolder, prepareImages, publishImages, withEngine } from '../../run/labs/prepare-images.ts';
import { PROFILE_OPTIONS, type ProfileChoice } from '../../run/options/options.ts';
import { interruptible } from '../../util/processes/interruptible.ts';
import { Progress } from '../../util/terminal-progress.ts';
import { addFlags, jsonFlag } from '../flags/options.ts';
import { aligned, type OutputFormat, print, type ProgressFlags } from '../terminal/outputs.ts';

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
    .action(build);
  addFlags(images.command('push <repository>'), PROFILE_OPTIONS)
    .description('push the images to a registry, from which other machines can pull them')
    .addOption(jsonFlag('print JSON: {repository, digests: {tag: digest}}'))
    .addHelpText('after', '\nExamples:\n  holdfast images push registry.example.com/tools/holdfast')
    .action(push);
  images
    .command('list')
    .description('list holdfast images')
    .addOption(jsonFlag('print JSON: {"images": [{name, tag, id, sizeBytes, createdAt}]}'))
    .addHelpText('after', '\nExamples:\n  holdfast images list')
    .action(async ({ output }: OutputFlag) => {
      const found = await listImages(await runningEngine());
      print(output, { images: found }, renderListing(found));
    });
  images
    .command('remove')
    .description('remove all holdfast images that no container uses, and all boxes for virtual machines')
    .addOption(jsonFlag('print JSON: {removed, freedBytes, kept: [{image, reason}]}'))
    .addHelpText('after', '\nExamples:\n  holdfast down && holdfast images remove')
    .action(async ({ output }: OutputFlag) => {
      const images = await removeImages(await runningEngine());
      const boxes = await removeBoxes(boxFolder());
      const removed = [...images.removed, ...boxes.removed];
      const outcome = { ...images, removed, freedBytes: images.freedBytes + boxes.freedBytes };
      print(output, outcome, renderRemoval(outcome));
    });
}

async function build(flags: ProgressFlags & ProfileChoice): Promise<void> {
  const { output, mirror } = flags;
  const wanted = await profileFrom(flags);
  const progress = new Progress(flags);
  for (const note of notesOf(wanted)) progress.note(note);
  const images = await interruptible(progress, (signal) =>
    withEngine(() => prepareImages(wanted, (title, work) => progress.phase(title, work), signal, { mirror })),
  );
  print(output, images, `host ${images.host}\nobserver ${images.observer}`);
}

async function push(repository: string, flags: ProgressFlags & ProfileChoice): Promise<void> {
  repositoryFrom(repository, 'images push');
  const { output, mirror } = flags;
  const profile = await profileFrom(flags);
  const progress = new Progress(flags);
  for (const note of notesOf(profile)) progress.note(note);
  const pushed = await interruptible(progress, (signal) =>
    withEngine(() =>
      publishImages(profile, (title, work) => progress.phase(title, work), signal, { mirror, repository }),
    ),
  );
  const tags = Object.keys(pushed.digests ?? {}).map((tag) => `pushed ${repository}:${tag}`);
  print(output, pushed, [...tags, `on other machines: HOLDFAST_IMAGE_REGISTRY=${repository}`].join('\n'));
}

async function runningEngine(): Promise<Docker> {
  const docker = await findEngine();
  if (!docker) throw noEngineError();
  return docker;
}

function renderListing(images: readonly ImageListing[]): string {
  if (images.length === 0) return 'no images';
  return aligned(
    images.map(({ tag, id, sizeBytes, createdAt }) => [
      tag ?? id.slice(0, 19),
      megabytes(sizeBytes).padStart(9),
      createdAt.toISOString().slice(0, 16),
    ]),
  ).join('\n');
}

function renderRemoval({ removed, freedBytes, kept }: RemovedImages): string {
  const lines = [
    ...removed.map((image) => `removed ${image}`),
    ...kept.map(({ image, reason }) => `kept ${image}: ${reason}`),
  ];
  return lines.length === 0 ? 'no images to remove' : [...lines, `${megabytes(freedBytes)} freed`].join('\n');
}

function megabytes(bytes: number): string {
  return `${Math.round(bytes / 1e6)} MB`;
}
