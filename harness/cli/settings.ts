// Tells the user which settings file a command applies.
import { findSettingsFile } from '../config/project.ts';
import { createNotePrinter } from './terminal/outputs.ts';

/** Returns the path of the file, or undefined if the project has none. */
export function announceSettingsFile(
  { settings, quiet }: { readonly settings?: string; readonly quiet?: boolean },
  topology?: string,
): string | undefined {
  const file = settings ?? findSettingsFile(topology);
  if (file !== undefined) createNotePrinter(quiet)(`settings: ${file}`);
  return file;
}
