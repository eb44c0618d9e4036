// Renders a run's Mermaid diagrams with mermaid-cli and Chromium. Neither ships with holdfast: together they take half a gigabyte.
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runLocal } from '../hosts/local.ts';
import { EnvironmentError } from '../util/errors.ts';
import { PACKAGE_JSON } from '../util/version.ts';

const PACKAGE_ROOT = fileURLToPath(new URL('../../', import.meta.url));
/** The folders in which npm puts mermaid-cli: in a checkout of holdfast, and in a project that depends on holdfast. */
const LOCAL_BIN_FOLDERS = [
  join(PACKAGE_ROOT, 'node_modules/.bin'),
  ...(basename(dirname(PACKAGE_ROOT)) === 'node_modules' ? [join(PACKAGE_ROOT, '../.bin')] : []),
];
const MERMAID_PACKAGE = '@mermaid-js/mermaid-cli';
/** The package and tested version to pass to `npm install`. Newer versions of mermaid-cli need a newer Node.js than holdfast does. */
export const MERMAID_INSTALL_SPEC = `${MERMAID_PACKAGE}@${PACKAGE_JSON.peerDependencies[MERMAID_PACKAGE].replace('>=', '')}`;
export const CHROMIUM_PROGRAM_NAMES = ['chromium', 'chromium-browser', 'google-chrome'];
const RENDER_TIMEOUT_MS = 60_000;

/**
 * Writes an image next to each .mmd file of the run.
 * @param format svg or png
 * @returns the paths of the images
 * @throws EnvironmentError when mermaid-cli or a browser is missing
 */
export async function drawDiagrams(runFolder: string, format: 'svg' | 'png'): Promise<readonly string[]> {
  const mmdc = requireDiagramProgram(
    ['mmdc'],
    'mermaid-cli',
    `install it with: PUPPETEER_SKIP_DOWNLOAD=1 npm install --global ${MERMAID_INSTALL_SPEC}`,
  );
  const executablePath = requireDiagramProgram(
    CHROMIUM_PROGRAM_NAMES,
    'chromium',
    'install it as root: apt-get install chromium',
  );
  const folder = join(runFolder, 'diagrams');
  const sources = readdirSync(folder).filter((name) => name.endsWith('.mmd'));
  const tempFolder = mkdtempSync(join(tmpdir(), 'holdfast-diagrams-'));
  try {
    const browser = join(tempFolder, 'browser.json');
    const args = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
    writeFileSync(browser, JSON.stringify({ executablePath, args }));
    const paths: string[] = [];
    // The diagrams are rendered one at a time, because each call of mermaid-cli starts its own browser.
    for (const source of sources) {
      const path = join(folder, source.replace(/\.mmd$/, `.${format}`));
      const argv = [
        mmdc,
        '--quiet',
        '--puppeteerConfigFile',
        browser,
        '--input',
        join(folder, source),
        '--output',
        path,
      ];
      await runLocal(argv, { timeoutMs: RENDER_TIMEOUT_MS });
      paths.push(path);
    }
    return paths;
  } finally {
    rmSync(tempFolder, { recursive: true });
  }
}

function requireDiagramProgram(names: readonly string[], what: string, hint: string): string {
  const found = findOnPath(names, LOCAL_BIN_FOLDERS);
  if (found !== undefined) return found;
  throw new EnvironmentError(`cannot draw diagrams: ${what} not found`, { hint });
}

/** @param extraFolders folders that are searched before PATH */
export function findOnPath(
  names: readonly string[],
  extraFolders: readonly string[] = [],
): string | undefined {
  const folders = [...extraFolders, ...(process.env['PATH'] ?? '').split(delimiter)];
  return folders
    .flatMap((folder) => names.map((name) => join(folder, name)))
    .find((path) => existsSync(path));
}
