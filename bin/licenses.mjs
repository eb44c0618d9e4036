// The licences of the libraries that are compiled into the npm package, which require that their text comes with each copy.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/;
const LEGAL_FILE = /^((un)?licen[cs]e|copying|notice)/i;

/**
 * @param {import('esbuild').Metafile} metafile of the build
 * @param {string} root the folder to which its paths are relative
 * @returns {string} name, version and licence of every package of which the build contains code
 */
export function licensesOf({ outputs }, root) {
  const folders = Object.values(outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([path]) => PACKAGE_FOLDER.exec(path) ?? []);
  const sections = new Set([...new Set(folders)].map((folder) => sectionOf(join(root, folder))));
  return ['The JavaScript in this folder contains code of these packages.\n', ...[...sections].sort()].join(
    '\n',
  );
}

function sectionOf(folder) {
  const about = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && LEGAL_FILE.test(entry.name))
    .map((entry) => readFileSync(join(folder, entry.name), 'utf8').trim());
  const text = texts.join('\n\n') || declaredLicense(about);
  return `===== ${about.name}@${about.version} (${about.license ?? 'see the text'}) =====\n\n${text}\n`;
}

/** Some packages only name their licence and author. holdfast's own licence has the standard terms of MIT. */
function declaredLicense({ name, license, author }) {
  const holder = author?.name ?? author;
  if (license !== 'MIT' || !holder) {
    throw new Error(
      `${name} cannot be bundled: it has no licence file, and does not declare MIT with an author`,
    );
  }
  const own = readFileSync(new URL('../LICENSE', import.meta.url), 'utf8');
  const terms = own.slice(own.indexOf('Permission is hereby granted')).trim();
  return `This package has no licence file. Its package.json declares:\n\nMIT License\n\nCopyright (c) ${holder}\n\n${terms}`;
}
