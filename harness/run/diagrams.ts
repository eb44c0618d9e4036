// Renders a run's Mermaid diagrams with mermaid-cli and Chromium. Neither ships with holdfast: together they take half a gigabyte.
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runLocal } from '../hosts/local.ts';
import { EnvironmentError } from '../util/errors.ts';
import { ABOUT } from '../util/version.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
/** The folders in which npm puts mermaid-cli: in a checkout of holdfast, and in a project that depends on holdfast. */
const LOCAL_BINS = [
  join(ROOT, 'node_modules/.bin'),
  ...(basename(dirname(ROOT)) === 'node_modules' ? [join(ROOT, '../.bin')] : []),
];
const MERMAID = '@mermaid-js/mermaid-cli';
/** The package and tested version to pass to `npm install`. Newer versions of mermaid-cli need a newer Node.js than holdfast does. */
export const MERMAID_CLI = `${MERMAID}@${ABOUT.peerDependencies[MERMAID].replace('>=', '')}`;
export const CHROMIUMS = ['chromium', 'chromium-browser', 'google-chrome'];
const PICTURE_TIMEOUT_MS = 60_000;

/**
 * Writes an image next to each .mmd file of the run.
 * @param format svg or png
 * @returns the paths of the images
 * @throws EnvironmentError when mermaid-cli or a browser is missing
 */
export async function drawDiagrams(runFolder: string, format: 'svg' | 'png'): Promise<readonly string[]> {
  const mmdc = findProgram(
    ['mmdc'],
    'mermaid-cli',
    `install it with: PUPPETEER_SKIP_DOWNLOAD=1 npm install --global ${MERMAID_CLI}`,
  );
  const executablePath = findProgram(CHROMIUMS, 'chromium', 'install it as root: apt-get install chromium');
  const folder = join(runFolder, 'diagrams');
  const sources = readdirSync(folder).filter((name) => name.endsWith('.mmd'));
  const workplace = mkdtempSync(join(tmpdir(), 'holdfast-diagrams-'));
  try {
    const browser = join(workplace, 'browser.json');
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
      await runLocal(argv, { timeoutMs: PICTURE_TIMEOUT_MS });
      paths.push(path);
    }
    return paths;
  } finally {
    rmSync(workplace, { recursive: true });
  }
}

function findProgram(names: readonly string[], what: string, hint: string): string {
  const found = findOnPath(names, LOCAL_BINS);
  if (found !== undefined) return found;
  throw new EnvironmentError(`cannot draw diagrams: ${what} not found`, { hint });
}

/** @param extraFolders folders that are searched before PATH */
export function findOnPath(names: readonly string[], first: readonly string[] = []): string | undefined {
  const folders = [...first, ...(process.env['PATH'] ?? '').split(delimiter)];
  return folders
    .flatMap((folder) => names.map((name) => join(folder, name)))
    .find((path) => existsSync(path));
}
