// The user's application, read and checked before anything is created.
import type Docker from 'dockerode';
import { type Manifest, readManifests } from '../../config/manifests.ts';
import type { ApplicationPlan } from '../../domain/description.ts';
import { findImages, type ImageSource } from './images.ts';

export interface Application {
  readonly manifests: readonly Manifest[];
  readonly images: readonly ImageSource[];
}

/** @throws UsageError for an invalid manifest or a missing image */
export async function readApplication(
  plan: ApplicationPlan,
  openEngine: () => Promise<Docker>,
): Promise<Application> {
  const manifests = readManifests(plan.manifests ?? []);
  const listed = (plan.images ?? []).map((name, index) => ({ name, at: `application.images[${index}]` }));
  const used = manifests.flatMap(({ images }) => images);
  return { manifests, images: await findImages([...listed, ...used], openEngine) };
}
