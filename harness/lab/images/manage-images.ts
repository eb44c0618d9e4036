// Lists and removes the images of holdfast, which are found by label.
import type Docker from 'dockerode';
import { asError } from '../../util/errors.ts';
import { httpStatusOfError } from '../../util/http-status.ts';
import { IMAGE_LABEL_VALUE, IMAGE_NAME_LABEL } from '../providers/containers/labels.ts';
import { BAKE_LABEL_VALUE, labelFilter, STAGE_LABEL_VALUE } from './engine.ts';

export interface ImageListing {
  readonly name: string;
  /** The tag is undefined for an untagged image. */
  readonly tag: string | undefined;
  readonly id: string;
  /** The size includes layers that are shared with other images. */
  readonly sizeBytes: number;
  readonly createdAt: Date;
}

export interface RemovedImages {
  /** The tags of the removed images. Untagged images are listed by id. */
  readonly removed: readonly string[];
  /** The disk space that was freed. Shared layers are counted once. */
  readonly freedBytes: number;
  readonly kept: readonly { readonly image: string; readonly reason: string }[];
}

export async function listImages(docker: Docker): Promise<readonly ImageListing[]> {
  const images = await docker.listImages({ filters: labelFilter(IMAGE_LABEL_VALUE) });
  return images
    .map((image) => ({
      name: image.Labels[IMAGE_NAME_LABEL] ?? '',
      tag: tagsOf(image)[0],
      id: image.Id,
      sizeBytes: image.Size,
      createdAt: new Date(image.Created * 1000),
    }))
    .sort((one, other) => one.name.localeCompare(other.name) || +other.createdAt - +one.createdAt);
}

/** Removes all images and build leftovers. Images that are in use by containers are kept and reported. */
export async function removeImages(docker: Docker): Promise<RemovedImages> {
  const bytesBefore = await totalLayerBytes(docker);
  const images = await docker.listImages({ filters: labelFilter(IMAGE_LABEL_VALUE) });
  // The newest images are removed first, because an image cannot be removed before its children.
  images.sort((one, other) => other.Created - one.Created);
  const outcomes = [...(await removeEachImage(docker, images)), ...(await removeBuildLeftovers(docker))];
  return {
    removed: outcomes.filter((one) => one.reason === undefined).map((one) => one.image),
    kept: outcomes.flatMap(({ image, reason }) => (reason === undefined ? [] : [{ image, reason }])),
    freedBytes: Math.max(0, bytesBefore - (await totalLayerBytes(docker))),
  };
}

interface ImageRemoval {
  readonly image: string;
  /** The reason why the image could not be removed, or undefined if it was removed. */
  readonly reason: string | undefined;
}

/** Removes the untagged stages of multi-stage builds, such as compilers and their caches. */
export async function removeBuildStages(docker: Docker): Promise<readonly ImageRemoval[]> {
  const filters = { ...labelFilter(STAGE_LABEL_VALUE), dangling: ['true'] };
  return removeEachImage(docker, await docker.listImages({ filters }));
}

/** Removes the leftovers of killed builds. Must not be called during a build. */
export async function removeBuildLeftovers(docker: Docker): Promise<readonly ImageRemoval[]> {
  const containers = await docker.listContainers({ all: true, filters: labelFilter(BAKE_LABEL_VALUE) });
  for (const { Id: id } of containers) await docker.getContainer(id).remove({ force: true, v: true });
  return removeBuildStages(docker);
}

async function removeEachImage(
  docker: Docker,
  images: readonly Docker.ImageInfo[],
): Promise<readonly ImageRemoval[]> {
  const removals: ImageRemoval[] = [];
  for (const image of images) {
    const tags = tagsOf(image);
    for (const reference of tags.length > 0 ? tags : [image.Id]) {
      removals.push({ image: reference, reason: await tryRemoveImage(docker, reference) });
    }
  }
  return removals;
}

async function tryRemoveImage(docker: Docker, reference: string): Promise<string | undefined> {
  try {
    await docker.getImage(reference).remove();
    return undefined;
  } catch (thrown) {
    return httpStatusOfError(thrown) === 404 ? undefined : asError(thrown).message;
  }
}

function tagsOf(image: Docker.ImageInfo): readonly string[] {
  return (image.RepoTags ?? []).filter((tag) => tag !== '<none>:<none>');
}

async function totalLayerBytes(docker: Docker): Promise<number> {
  const usage = (await docker.df()) as { readonly LayersSize: number };
  return usage.LayersSize;
}
