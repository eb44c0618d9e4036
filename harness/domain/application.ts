// What all parts of holdfast know about the user's application in a lab.

/** On each object of its manifests. */
export const APPLICATION_LABEL = { name: 'holdfast.purpose', value: 'application' } as const;

/** Whether an entry of `images` is the path of an archive. */
export function isArchive(image: string): boolean {
  return /\.(tar|tgz|tar\.gz)$/.test(image);
}
