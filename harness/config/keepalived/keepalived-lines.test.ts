import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { UsageError } from '../../util/errors.ts';
import { readKeepalivedConf } from './keepalived-conf.ts';
import { expandKeepalivedConf } from './keepalived-lines.ts';

const FILES: Readonly<Record<string, string>> = {
  'conf.d/*.conf': 'from a file',
  loop: 'include loop',
};

function readInclude(pattern: string): { file: string; text: string }[] {
  const text = FILES[pattern];
  return text === undefined ? [] : [{ file: `read/${pattern}`, text }];
}

/** The lines that keepalived reads on host cp1. */
function linesOf(text: string): string[] {
  return expandKeepalivedConf(text, 'etc/k.conf', { configId: 'cp1', readInclude }).lines.map(
    (line) => line.text,
  );
}

describe('the lines of a keepalived.conf', () => {
  // Each of them was read by keepalived 2.2.7 too.
  test.each<[string, string, string[]]>([
    ['comments', 'a # b\n! c\nd \\# e "f # g"', ['a', 'd # e "f # g"']],
    ['conditions', '@cp1 a\n@cp2 b\n@^cp1 c\n@^cp2 d\n@cp1', ['a', 'd']],
    ['a variable', '$A=1 2\n$A b $A, ($A) $A/3 ${A}/3 $B', ['1 2 b 1 2, (1 2) $A/3 1 2/3 $B']],
    ['a variable in a variable', '$A=1\n$B=$A 2\n$A=3\n$B', ['3 2']],
    ['a variable of several lines', '$A= \\\n  a \\\n  b\nx $A\n$A y', ['x a', 'b', '$A y']],
    ['what keepalived defines', '${_INSTANCE} $_PWD "${_HASH}"', ['cp1 etc "#"']],
    [
      'a sequence',
      '~SEQ(n, 1, 3) a$n ${n}b',
      ['a1 1b', 'a2 2b', 'a3 3b'].map((line) => line.replace(/a(\d)/, 'a$1')),
    ],
    [
      'sequences with steps',
      '~SEQ(n, 6, -2, 2) $n\n~SEQ(n, 2) $n\n~SEQx(n, 9, 10) $n',
      ['6', '4', '2', '1', '2', '9', 'a'],
    ],
    ['a list', '~LST({a, b}, {1, 2}, {3, 4}) $a-${b}\n~LST(a, x, y) $a', ['$a-2', '$a-4', 'x', 'y']],
    [
      'included files',
      'include conf.d/*.conf\nincluder conf.d/*.conf\nincluded',
      ['from a file', 'from a file', 'included'],
    ],
  ])('are without %s', (_, text, lines) => {
    expect(linesOf(text)).toEqual(lines);
  });

  test('name the file and line that they come from', () => {
    const { lines, unread } = expandKeepalivedConf('\na\ninclude conf.d/*.conf\ninclude other', 'k.conf', {
      configId: '',
      readInclude,
    });
    expect(lines).toEqual([
      { text: 'a', file: 'k.conf', line: 2 },
      { text: 'from a file', file: 'read/conf.d/*.conf', line: 1 },
    ]);
    expect(unread).toEqual([{ text: 'other', file: 'k.conf', line: 4 }]);
  });

  test.each(['$A=b $A\n$A', 'include loop', '~SEQ(n, 999999999) a', '$A=${B}${B}\n$B=${A}${A}\n$A'])(
    'end, or there is an error (%#)',
    (text) => {
      expect(() => linesOf(text)).toThrow(UsageError);
    },
  );
});

const SETTINGS = fc.record({
  virtual_router_id: fc.integer({ min: 1, max: 255 }),
  priority: fc.integer({ min: 1, max: 255 }),
  advert_int: fc.integer({ min: 1, max: 255 }),
  garp_master_refresh: fc.nat(100),
  state: fc.constantFrom('MASTER', 'BACKUP'),
  interface: fc.constantFrom('eth0', 'bond0.12'),
});

/** Ways to write "keyword value" that keepalived reads as the same. `name` is unique in the file. */
const STYLES: readonly ((keyword: string, value: string, name: string) => readonly string[])[] = [
  (keyword, value) => [`${keyword} ${value}`],
  (keyword, value) => [`\t ${keyword}\t  "${value}"  # ${keyword} { 7`],
  (keyword, value) => ['', '! "', `${keyword} ${value}!`],
  (keyword, value, name) => [`$${name}=${value}`, `${keyword} $${name}`],
  (keyword, value, name) => [`$${name}=${keyword}`, `\${${name}} ${value}`],
  (keyword, value, name) => [`$${name}=\\`, `  ${keyword} ${value} \\`, `  ${keyword} ${value}`, `$${name}`],
  (keyword, value) => [`@m1 ${keyword} ${value}`, `@other ${keyword} 9`, `@^m1 ${keyword} 9`],
  (keyword, value, name) => [`~LST(${name}, ${value}) ${keyword} $${name}`],
  (keyword, value) => [`include ${keyword}=${value}`],
];

const source = {
  host: 'm1',
  address: '10.0.0.11',
  file: 'k.conf',
  readInclude: (pattern: string) => [{ file: pattern, text: pattern.replace('=', ' ') }],
};

test('an instance is the same in whatever way its settings are written', async () => {
  await fc.assert(
    fc.property(
      SETTINGS,
      fc.array(fc.nat(STYLES.length - 1), { minLength: 6, maxLength: 6 }),
      fc.constantFrom(' {', '{', '\n{', '\n\n  { # {'),
      (settings, styles, brace) => {
        const write = (lines: readonly string[], open: string): string =>
          ['vrrp_instance VI' + open, ...lines, '}'].join('\n');
        const entries = Object.entries(settings).map(([keyword, value]) => [keyword, String(value)] as const);
        const plain = write(
          entries.map((entry) => entry.join(' ')),
          ' {',
        );
        const odd = write(
          entries.flatMap(
            ([keyword, value], index) =>
              (STYLES[styles[index] ?? 0] ?? STYLES[0])?.(keyword, value, `v${index}`) ?? [],
          ),
          brace,
        );
        const read = (text: string): unknown => {
          const { instances, findings } = readKeepalivedConf(text, source);
          return { instances, findings };
        };
        expect(read(odd)).toEqual(read(plain));
        expect(readKeepalivedConf(plain, source).instances).toMatchObject([
          {
            virtualRouterId: settings.virtual_router_id,
            priority: settings.priority,
            advertIntervalS: settings.advert_int,
            garpMasterRefreshS: settings.garp_master_refresh,
            state: settings.state,
            interface: settings.interface,
          },
        ]);
      },
    ),
  );
});

test('no input causes anything but an error for the user', async () => {
  const token = fc.constantFrom(
    ...[
      'vrrp_instance',
      'vrrp_script',
      'vrrp_sync_group',
      'virtual_server',
      'global_defs',
      'group',
      'A',
      'B',
    ],
    ...['track_script', 'track_process', 'track_file', 'weight', 'reverse', 'script', 'priority', 'state'],
    ...[
      'virtual_router_id',
      'virtual_ipaddress',
      'authentication',
      'auth_type',
      'auth_pass',
      'PASS',
      'unicast_peer',
    ],
    ...['51', '-1', '1e9', '10.0.0.1/24', 'fd00::1', '::', '{', '}', '"', '\\', '!', '#', '\n', '\n', '\n'],
    ...[
      '$A=',
      '$A',
      '${A}',
      '$',
      '~SEQ(A, 3)',
      '~SEQ(',
      '~LST({A, B}, {1})',
      '@m1',
      '@^m1',
      '@',
      'include x=1',
    ],
  );
  const text = fc.oneof(
    fc.array(token, { maxLength: 60 }).map((tokens) => tokens.join(' ')),
    fc.string({ unit: 'binary', maxLength: 80 }),
  );
  await fc.assert(
    fc.property(text, (conf) => {
      try {
        readKeepalivedConf(conf, source);
      } catch (error) {
        expect(error).toBeInstanceOf(UsageError);
      }
    }),
    { numRuns: 300 },
  );
});
