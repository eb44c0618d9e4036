// Finds holdfast.yaml, of which several commands read only their own key.
import { existsSync } from 'node:fs';

export const SETTINGS_FILE = 'holdfast.yaml';

/** Returns the name of the settings file in the current folder, or undefined if there is none. */
export function findSettingsFile(): string | undefined {
  return [SETTINGS_FILE, 'holdfast.yml'].find((name) => existsSync(name));
}
