import { createHmac } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import {
  fingerprintOf,
  keyType,
  knownHostsName,
  parseKnownHosts,
  addToKnownHosts,
  hostKeyStatusForTarget,
  classifyHostKey,
} from './known-hosts.ts';

/** A key in wire format, of which only the type matters. */
function keyOf(type: string, rest: string): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(type.length);
  return Buffer.concat([length, Buffer.from(type + rest)]);
}

const KEY = keyOf('ssh-ed25519', 'one');
const OTHER = keyOf('ssh-ed25519', 'two');
const RSA = keyOf('ssh-rsa', 'three');
const line = (patterns: string, key = KEY): string =>
  `${patterns} ${keyType(key)} ${key.toString('base64')} comment`;
const known = (text: string, name = 'master1'): ReturnType<typeof parseKnownHosts> =>
  parseKnownHosts(text, name, 'file');

function fileWith(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-known-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'known_hosts');
  writeFileSync(path, text);
  return path;
}

describe('known_hosts', () => {
  test.each([
    ['a name', 'master1'],
    ['one of several names', 'elsewhere,master1,10.0.0.1'],
    ['a pattern', 'mast?r*'],
    ['a name in another case', 'MASTER1'],
  ])('finds a host by %s', (_what, patterns) => {
    expect(known(line(patterns))).toMatchObject([{ type: 'ssh-ed25519', where: 'file:1' }]);
  });

  test.each([
    ['another name', 'master11'],
    ['a negated pattern', 'mast*,!master1'],
    ['a comment', '#master1'],
  ])('does not find a host by %s', (_what, patterns) => {
    expect(known(line(patterns))).toEqual([]);
  });

  test('finds a host by the hash of its name', () => {
    const salt = Buffer.from('salt of twenty bytes');
    const hash = createHmac('sha1', salt).update('[master1]:2222').digest('base64');
    const text = line(`|1|${salt.toString('base64')}|${hash}`);
    expect(known(text, knownHostsName('master1', 2222))).toHaveLength(1);
    expect(known(text, knownHostsName('master1', 22))).toEqual([]);
  });

  test('distinguishes known, unknown, changed and revoked keys', () => {
    const keys = known(`# mine\n${line('master1')}`);
    expect(classifyHostKey(KEY, keys)).toEqual({ kind: 'known' });
    expect(classifyHostKey(OTHER, keys)).toMatchObject({ kind: 'changed', known: { where: 'file:2' } });
    expect(classifyHostKey(RSA, keys)).toEqual({ kind: 'unknown' });
    expect(classifyHostKey(KEY, [])).toEqual({ kind: 'unknown' });
    const revoked = known(`${line('master1')}\n${line('@revoked master1')}`);
    expect(classifyHostKey(KEY, revoked)).toMatchObject({ kind: 'revoked', known: { where: 'file:2' } });
  });

  test('names the certificate authority of an unknown key', () => {
    const authority = known(line('@cert-authority *'));
    expect(classifyHostKey(KEY, authority)).toMatchObject({
      kind: 'unknown',
      authority: { where: 'file:1' },
    });
  });

  test('accepts on another port a key that is known without one', () => {
    const files = [fileWith(line('master1'))];
    const at = { host: 'master1', port: 2222, hostKeys: { files, unchecked: false } };
    expect(hostKeyStatusForTarget(at, KEY).kind).toBe('known');
    expect(hostKeyStatusForTarget(at, OTHER).kind).toBe('unknown');
    expect(hostKeyStatusForTarget({ ...at, port: 22 }, OTHER).kind).toBe('changed');
  });

  test.each([true, false])('finds a key that it added (hashed: %s)', (hashed) => {
    const file = fileWith('');
    const hostKeys = { files: [file], unchecked: false, newKeys: { file, hashed } };
    const at = { host: 'master1', port: 2222, hostKeys };
    addToKnownHosts(at, KEY);
    expect(hostKeyStatusForTarget(at, KEY).kind).toBe('known');
    expect(hostKeyStatusForTarget(at, OTHER).kind).toBe('changed');
    expect(readFileSync(file, 'utf8').includes('master1')).toBe(!hashed);
  });

  test('formats fingerprints like ssh-keygen', () => {
    expect(fingerprintOf(KEY)).toMatch(/^SHA256:[A-Za-z0-9+/]{43}$/);
  });
});
