// Constants and helpers for the user's own application in a lab.

/** holdfast puts this label on every object from the application's manifests. */
export const APPLICATION_LABEL = { name: 'holdfast.purpose', value: 'application' } as const;

/** Whether an entry of `application.images` is the path of a tar archive rather than the name of an image. */
export function isImageArchive(image: string): boolean {
  return /\.(tar|tgz|tar\.gz)$/.test(image);
}
