// The pages of the manual, and the commands and files that they show.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '../..');

export interface DocumentedCommand {
  /** Relative to the checkout. */
  readonly page: string;
  /** In a sentence, where arguments may be missing. */
  readonly isMention: boolean;
  /** After `holdfast`. */
  readonly words: readonly string[];
  /** The lines that the page shows below the command; those left out are missing. */
  readonly output: readonly string[];
}

/** Those that users read, relative to the checkout. */
export function manualPages(): readonly string[] {
  const docs = readdirSync(join(ROOT, 'docs')).filter((name) => name.endsWith('.md'));
  return ['README.md', ...docs.map((name) => `docs/${name}`)];
}

export function textOfPage(page: string): string {
  return readFileSync(join(ROOT, page), 'utf8');
}

/** Commands of holdfast in examples and in sentences, without those with placeholders such as <name>. */
export function commandsOn(page: string): readonly DocumentedCommand[] {
  const text = textOfPage(page);
  const examples = blocksIn(text, ['', 'sh']).flatMap((block) => {
    const lines = block.replaceAll(/\\\n\s*/g, ' ').split('\n');
    return lines.flatMap((line, index) => {
      const [, command] = /(?:^|[|&] )(?:\$ )?holdfast ([^|&<>#]+)(?![^|&<>#]|<\w)/.exec(line) ?? [];
      const after = lines.slice(index + 1);
      const next = after.findIndex((one) => one.startsWith('$ '));
      const output = line.startsWith('$ ') ? after.slice(0, next < 0 ? undefined : next) : [];
      return command === undefined ? [] : [{ command, output }];
    });
  });
  const sentences = [...withoutExamples(text).matchAll(/`holdfast ([^`<>…]+)`/g)];
  return [
    ...examples.map((one) => ({ ...one, isMention: false })),
    ...sentences.map(([, command = '']) => ({ command, output: [], isMention: true })),
  ].map(({ command, output, isMention }) => ({
    ...{ page, isMention },
    words: [...command.matchAll(/"([^"]*)"|'([^']*)'|([^\s"']+)/g)].map(([, ...found]) => found.join('')),
    output: output.filter((line) => line.trim() !== '' && line !== '…'),
  }));
}

/** The YAML files whose name is in their first line. */
export function filesOn(page: string): ReadonlyMap<string, string> {
  const named = blocksIn(textOfPage(page), ['yaml']).flatMap((block) => {
    const [, name] = /^# (\S+\.yaml)\n/.exec(block) ?? [];
    return name === undefined ? [] : [[name, block] as const];
  });
  return new Map(named);
}

function blocksIn(text: string, languages: readonly string[]): readonly string[] {
  return [...text.matchAll(/^```(\w*)\n([^]*?)^```$/gm)].flatMap(([, language = '', block = '']) =>
    languages.includes(language) ? [block] : [],
  );
}

/** The anchors of the headings, as GitHub and the website make them. A comment in an example is not a heading. */
export function anchorsOn(page: string): readonly string[] {
  const slugs = [...withoutExamples(textOfPage(page)).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );
  return slugs.map((slug, index) => {
    const earlier = slugs.slice(0, index).filter((other) => other === slug).length;
    return earlier === 0 ? slug : `${slug}-${earlier}`;
  });
}

function withoutExamples(text: string): string {
  return text.replaceAll(/^```[^]*?^```$/gm, '');
}
