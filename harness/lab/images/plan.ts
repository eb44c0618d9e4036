// Derives image tags from the hash of everything that goes into an image, including its parents.
import { createHash } from 'node:crypto';
import { type Architecture, LOCAL_ARCHITECTURE } from '../providers/engine/architecture.ts';
import { type ImageSpec, parentImageNames } from './recipes.ts';
import { type BuildContextFile, buildContextFolder, readBuildContext } from './context.ts';

export interface PlannedImage {
  readonly spec: ImageSpec;
  /** The tag has the form holdfast/<name>:<architecture>-<first 12 hex digits of the content hash>. */
  readonly tag: string;
  readonly files: readonly BuildContextFile[];
}

export type ImagePlan = ReadonlyMap<string, PlannedImage>;

/** @throws Error if a parent image is unknown, or if images depend on each other in a cycle */
export async function planImages(
  specs: readonly ImageSpec[],
  architecture?: Architecture,
): Promise<ImagePlan> {
  const contexts = new Map<string, readonly BuildContextFile[]>();
  for (const { recipe } of specs) {
    if (recipe.kind !== 'build' || contexts.has(recipe.context)) continue;
    contexts.set(recipe.context, await readBuildContext(buildContextFolder(recipe.context)));
  }
  return planImagesFromContexts(specs, (context) => contexts.get(context) ?? [], architecture);
}

export function planImagesFromContexts(
  specs: readonly ImageSpec[],
  filesOf: (context: string) => readonly BuildContextFile[],
  architecture = LOCAL_ARCHITECTURE,
): ImagePlan {
  const byName = new Map(specs.map((spec) => [spec.name, spec]));
  const plan = new Map<string, PlannedImage>();

  const planOne = (name: string, children: readonly string[]): PlannedImage => {
    const planned = plan.get(name);
    if (planned) return planned;
    const spec = byName.get(name);
    if (!spec)
      throw new Error(`image ${children.at(-1) ?? '?'} needs "${name}", which is not in the catalogue`);
    if (children.includes(name))
      throw new Error(`images depend on each other: ${[...children, name].join(' ← ')}`);
    const parents = parentImageNames(spec.recipe).map((parent) => planOne(parent, [...children, name]));
    const files = spec.recipe.kind === 'build' ? filesOf(spec.recipe.context) : [];
    const hash = contentHash(
      spec,
      files,
      parents.map((parent) => parent.tag),
    );
    const image = { spec, files, tag: `holdfast/${name}:${architecture}-${hash.slice(0, 12)}` };
    plan.set(name, image);
    return image;
  };

  for (const spec of specs) planOne(spec.name, []);
  return plan;
}

function contentHash(
  spec: ImageSpec,
  files: readonly BuildContextFile[],
  parentTags: readonly string[],
): string {
  const hash = createHash('sha256');
  const digests = files.map((file) => [
    file.path,
    file.mode,
    createHash('sha256').update(file.content).digest('hex'),
  ]);
  return hash.update(JSON.stringify([spec, digests, parentTags])).digest('hex');
}

/** @throws Error when the image is not in the catalogue */
export function plannedImage(plan: ImagePlan, name: string): PlannedImage {
  const image = plan.get(name);
  if (!image) throw new Error(`no image "${name}" in the catalogue`);
  return image;
}
