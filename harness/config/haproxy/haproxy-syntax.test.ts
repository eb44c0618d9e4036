import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseHaproxySections, tokenizeHaproxyLine } from './haproxy-syntax.ts';

describe('tokenizeHaproxyLine', () => {
  // The equivalent lines of the HAProxy Configuration Manual, section 2.2.
  test.each([
    String.raw`log-format %{+Q}o\ %t\ %s\ %{-Q}r`,
    'log-format "%{+Q}o %t %s %{-Q}r"',
    `log-format '%{+Q}o %t %s %{-Q}r'`,
    `log-format "%{+Q}o %t"' %s %{-Q}r'`,
    String.raw`log-format "%{+Q}o %t"' %s'\ %{-Q}r # a comment`,
  ])('%s', (line) => {
    expect(tokenizeHaproxyLine(line).words).toEqual(['log-format', '%{+Q}o %t %s %{-Q}r']);
  });

  test('expands variables between double quotes only', () => {
    const environment = new Map([['LIST', '1 2 3']]);
    expect(
      tokenizeHaproxyLine('"$LIST" "${LIST[*]}" "${NONE-a b}" $LIST \'$LIST\'', environment),
    ).toMatchObject({
      words: ['1 2 3', '1', '2', '3', 'a b', '$LIST', '$LIST'],
      unknown: [],
      isOpen: false,
    });
    expect(tokenizeHaproxyLine('server a "${HOST}:6443"')).toMatchObject({
      words: ['server', 'a', '${HOST}:6443'],
      unknown: ['HOST'],
    });
  });

  test('reads back every word, however it is written', async () => {
    const special = /[\\"'#\s$]/g;
    const styles = [
      (word: string) => (word === '' ? '""' : word.replaceAll(special, escaped)),
      (word: string) => `"${word.replaceAll(/[\\"$]/g, String.raw`\$&`)}"`,
      (word: string) =>
        word.includes("'") ? `"${word.replaceAll(/[\\"$]/g, String.raw`\$&`)}"` : `'${word}'`,
    ];
    const character = fc.constantFrom('a', 'x', '1', ':', '-', '\\', '"', "'", '#', ' ', '$', 'é');
    const word = fc.record({ text: fc.string({ unit: character }), style: fc.constantFrom(...styles) });
    await fc.assert(
      fc.property(fc.array(word), fc.constantFrom(' ', '\t', '   '), (words, space) => {
        const line = words.map(({ text, style }) => style(text)).join(space);
        expect(tokenizeHaproxyLine(line)).toMatchObject({
          words: words.map(({ text }) => text),
          unknown: [],
          isOpen: false,
        });
      }),
    );
  });
});

/** An unquoted dollar is an ordinary character. */
function escaped(character: string): string {
  return character === '$' ? character : `\\${character}`;
}

describe('parseHaproxySections', () => {
  const keywordsIn = (text: string): readonly string[] =>
    parseHaproxySections(`backend b\n${text}\n`).sections.flatMap(({ statements }) =>
      statements.map(({ words }) => words.join(' ')),
    );

  test.each([
    ['1', true],
    ['0', false],
    ['', false],
    ['!0 && (1 || 0)', true],
    ['0 || 1 && 0', false],
    ['version_atleast(2.4) && feature(OPENSSL)', true],
    ['version_before(2.4)', false],
    ['streq("$MODE",tcp)', true],
    ['strneq("$MODE",tcp)', false],
    ['defined(MODE)', true],
    ['defined(OTHER)', false],
  ])('.if %s: %s', (condition, holds) => {
    const { sections } = parseHaproxySections(`global
  setenv MODE tcp
.if ${condition}
frontend yes
.else
frontend no
.endif
`);
    expect(sections.at(-1)?.words).toEqual(['frontend', holds ? 'yes' : 'no']);
  });

  test('follows nested conditions', () => {
    expect(
      keywordsIn('.if 0\n.if 1\na\n.else\nb\n.endif\n.elif 1\nc\n.elif 1\nd\n.else\ne\n.endif\nf'),
    ).toEqual(['c', 'f']);
  });

  test('names what the file does not answer', () => {
    const text = 'backend b\n.if streq("$A",1)\n.endif\n server a "$B"\n server "c\n';
    expect(parseHaproxySections(text).gaps).toEqual([
      { line: 2, what: 'the condition depends on A, which is unknown' },
      { line: 4, what: 'the value of the variable B is unknown' },
      { line: 5, what: 'a quote is not closed' },
    ]);
  });

  test('accepts any text', async () => {
    const piece = fc.constantFrom(
      '.if',
      '.elif',
      '.else',
      '.endif',
      'global',
      'backend',
      '(',
      ')',
      '!',
      '&&',
      '"',
      "'",
      '\\',
      '$',
      '\n',
      ' ',
      '{',
      'x41',
    );
    await fc.assert(
      fc.property(fc.array(fc.oneof(piece, fc.string())), (pieces) => {
        expect(parseHaproxySections(pieces.join('')).sections).toBeInstanceOf(Array);
      }),
    );
  });
});
