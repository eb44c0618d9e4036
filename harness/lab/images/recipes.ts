// The ways in which an image is made.
import type { HostProgram, MakersRelease } from './profiles/host-programs.ts';
import type { ReleaseComponent } from './release/layout.ts';

export interface ImageSpec {
  /** The image's name in its tag, which has the form holdfast/<name>:<architecture>-<hash>. */
  readonly name: string;
  readonly recipe: ImageRecipe;
}

type ImageRecipe = DebianRecipe | BuildRecipe | PackagesRecipe | BakeRecipe;

/** A base image: pulled from a registry if possible, else bootstrapped from Debian packages. */
export interface DebianRecipe {
  readonly kind: 'debian';
  /** Absent for an image that can only be pulled. */
  readonly suite?: string;
  readonly registryImage: string;
}

/** An image built from a Dockerfile. */
export interface BuildRecipe {
  readonly kind: 'build';
  /** The folder of the build context, relative to fixtures/images. */
  readonly context: string;
  /** Maps each build argument to the name of a parent image in the catalogue. */
  readonly parents: Readonly<Record<string, string>>;
  readonly args: Readonly<Record<string, string>>;
  /** A TypeScript program of the context that is bundled into one JavaScript file for the Dockerfile. */
  readonly bundle?: { readonly entry: string; readonly output: string };
  /** The weight of the build among those that run at the same time. The default is 1,024. */
  readonly cpuShares?: number;
}

/** An image that contains only downloaded files. */
type PackagesRecipe = ProgramSource & { readonly kind: 'packages' };

/** Where programs come from. */
export type ProgramSource =
  /** Packages of conda-forge, with the SHA-256 digest of each file name. */
  | { readonly packages: Readonly<Record<string, string>> }
  /** Files of the release store, by the name of their program. */
  | { readonly files: Readonly<Record<string, string>> }
  | { readonly archives: readonly (MakersRelease & { readonly program: HostProgram })[] };

/** An image with the programs of Kubernetes, and with container images already imported into containerd. */
export interface BakeRecipe {
  readonly kind: 'bake';
  readonly parent: string;
  readonly programs: ProgramSource;
  readonly containerImages: readonly ContainerImage[];
  /** Set if the images must be exported again. That needs the archives of their layers, which double the size. */
  readonly keepsArchives?: true;
}

export type ContainerImage = {
  /** The full name that the image gets in containerd. */
  readonly as: string;
} & (BuiltImage | ReleasedImage | PackedImage);

/** An image that is made during the baking, which saves copying its program through the Docker Engine several times. */
interface PackedImage {
  readonly program: ReleaseComponent | 'etcd';
}

interface BuiltImage {
  /** The name of an image in the catalogue. */
  readonly from: string;
  /** Images of one group share their layers, so they are imported from one archive. */
  readonly group?: string;
}

interface ReleasedImage {
  /** The name of the image archive in the release store. */
  readonly archive: string;
  /** The name that the image has in the archive. */
  readonly reference: string;
}

/** Returns the names of the images that must be built before the image of this recipe. */
export function parentImageNames(recipe: ImageRecipe): readonly string[] {
  switch (recipe.kind) {
    case 'debian':
    case 'packages':
      return [];
    case 'build':
      return Object.values(recipe.parents);
    case 'bake':
      return [
        recipe.parent,
        ...recipe.containerImages.flatMap((image) => ('from' in image ? [image.from] : [])),
      ];
  }
}
