import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createIncludeReader } from '../../config/keepalived/keepalived-includes.ts';
import { expandKeepalivedConf } from '../../config/keepalived/keepalived-lines.ts';
import { KEEPALIVED_CONF_SHELL_FUNCTION } from './keepalived-reader.ts';

const [ID = ''] = hostname().split('.');

const FILES = {
  'keepalived.conf': `a "b  c" * \\d
  include conf.d/*.conf
include nothing-*
@${ID} e
@${ID}-2 f
@^${ID} g
@^other h
i # include`,
  'conf.d/2.conf': 'two',
  'conf.d/1.conf': 'include ../more/{x,y}\none',
  'conf.d/3.txt': 'three',
  'more/x': 'x\ninclude y',
  'more/y': 'y',
};

test('includes and conditions are read in the same way on a host and on this machine', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-include-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(join(folder, name, '..'), { recursive: true });
    // POSIX shells do not expand braces.
    writeFileSync(join(folder, name), text.replace('{x,y}', 'x'));
  }
  const main = join(folder, 'keepalived.conf');
  const onHost = execFileSync('sh', ['-s', main], {
    input: `${KEEPALIVED_CONF_SHELL_FUNCTION}\nkeepalived_conf "$1"`,
  });
  const options = { configId: ID, readInclude: createIncludeReader(main) };
  const read = (text: string): string[] =>
    expandKeepalivedConf(text, main, options).lines.map((line) => line.text);
  const expected = ['a "b  c" * \\d', 'x', 'y', 'one', 'two', 'e', 'h', 'i'];
  expect(read(onHost.toString())).toEqual(expected);
  expect(
    read(FILES['keepalived.conf'].replace('conf.d/*.conf', '/etc/keepalived/conf.d/{1,2}.co?f')),
  ).toEqual(expected);
});

test('a file that includes itself ends', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-include-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const main = join(folder, 'keepalived.conf');
  writeFileSync(main, 'a\ninclude keepalived.conf\n');
  const onHost = execFileSync('sh', ['-s', main], {
    input: `${KEEPALIVED_CONF_SHELL_FUNCTION}\nkeepalived_conf "$1"`,
  });
  expect(onHost.toString().match(/a/g)).toHaveLength(9);
});
