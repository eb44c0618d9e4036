// The manifests and images of the user's application. They are read and validated before the lab is created.
import type Docker from 'dockerode';
import { type ApplicationManifest, readManifests } from '../../config/manifests.ts';
import type { ApplicationPlan } from '../../domain/description.ts';
import { findImageSources, type ImageSource } from './images.ts';

export interface Application {
  readonly manifests: readonly ApplicationManifest[];
  readonly images: readonly ImageSource[];
}

/** @throws UsageError if a manifest is invalid or an image is missing */
export async function readApplication(
  plan: ApplicationPlan,
  openEngine: () => Promise<Docker>,
): Promise<Application> {
  const manifests = readManifests(plan.manifests ?? []);
  const listed = (plan.images ?? []).map((name, index) => ({ name, at: `application.images[${index}]` }));
  const used = manifests.flatMap(({ images }) => images);
  return { manifests, images: await findImageSources([...listed, ...used], openEngine) };
}
