// Packs holdfast before tests that need the package, because packing would take CPU time from their clusters.
import { preparedPackage } from '../support/npm-package.ts';

export async function setup(): Promise<void> {
  await preparedPackage();
}
