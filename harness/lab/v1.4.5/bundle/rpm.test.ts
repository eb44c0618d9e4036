// Reading rpms: real ones made by rpmbuild, generated ones, and damaged ones.
import { createReadStream, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { writeRpm } from '../../../../test/support/images/rpm-writer.ts';
import { inPieces } from '../../../../test/support/images/streams.ts';
import { InvalidArchiveError } from '../../images/archive/invalid-archive-error.ts';
import { readRpm } from './rpm.ts';

const REAL = new URL('../../../../test/fixtures/rpms/', import.meta.url);
const real = readFileSync(new URL('holdfast-tiny-1.2-3.el7.noarch.rpm', REAL));
const written = { name: 'kubelet', version: '1.4.1', release: '0', architecture: 'x86_64' };

test('packages made by rpmbuild are read', async () => {
  expect(
    await readRpm(createReadStream(new URL('holdfast-epoch-1.2-3.el7.x86_64.rpm', REAL)), 'epoch.rpm'),
  ).toEqual({
    name: 'holdfast-epoch',
    version: '1.2',
    release: '3.el7',
    architecture: 'x86_64',
    epoch: 7,
  });
  expect(await readRpm(inPieces(real, 7), 'tiny.rpm')).toMatchObject({
    name: 'holdfast-tiny',
    architecture: 'noarch',
  });
});

test('a generated package is read correctly', async () => {
  expect(await readRpm(inPieces(writeRpm(written)), 'kubelet.rpm')).toEqual(written);
});

test.each([
  [
    'an empty file',
    Buffer.alloc(0),
    /^kubelet.rpm: the file is empty; expected an rpm, which begins with edabeedb$/,
  ],
  ['another file', Buffer.from('#!/bin/sh\n'), /^kubelet.rpm: it begins with 23212f62; expected an rpm/],
  [
    'an rpm truncated in its signature',
    real.subarray(0, 300),
    /the file ends in its signature; expected a complete rpm/,
  ],
  [
    'an rpm truncated in its header',
    real.subarray(0, headerAt(real) + 99),
    /the file ends in its header; expected a complete/,
  ],
  ['an rpm truncated in its payload', real.subarray(0, -5), /ends in its payload, after \d+ of \d+ bytes/],
])('%s is rejected with its file name', async (_, bytes, message) => {
  const refusal = await readRpm(inPieces(bytes), 'kubelet.rpm').catch((thrown: unknown) => thrown);
  expect(refusal).toBeInstanceOf(InvalidArchiveError);
  expect((refusal as InvalidArchiveError).message).toMatch(message);
  expect(refusal).toMatchObject({ exitCode: 3, hint: expect.stringContaining('again') as string });
});

test('extra bytes after the payload are rejected', async () => {
  const longer = Buffer.concat([writeRpm(written), Buffer.from('more')]);
  await expect(readRpm(inPieces(longer), 'kubelet.rpm')).rejects.toThrow(
    /the rpm is damaged: \d+ bytes follow/,
  );
});

const anyRpm = fc.constantFrom(real, writeRpm(written));

test('an rpm truncated at any position is rejected', async () => {
  await fc.assert(
    fc.property(anyRpm, fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }), async (rpm, share) => {
      const cut = rpm.subarray(0, Math.floor(rpm.length * share));
      await expect(readRpm(inPieces(cut), 'cut.rpm')).rejects.toBeInstanceOf(InvalidArchiveError);
    }),
    { numRuns: 300 },
  );
});

/** No checksum covers the lead and the structure of the signature; rpm does not verify them either. */
function isUnguarded(rpm: Buffer, at: number): boolean {
  return at >= 4 && at < headerAt(rpm);
}

function headerAt(rpm: Buffer): number {
  const signatureBytes = 16 + rpm.readUInt32BE(96 + 8) * 16 + rpm.readUInt32BE(96 + 12);
  return 96 + signatureBytes + ((8 - (signatureBytes % 8)) % 8);
}

test('an rpm with one changed byte in header or payload is rejected', async () => {
  await fc.assert(
    fc.property(anyRpm, fc.nat(), fc.integer({ min: 1, max: 255 }), async (rpm, place, change) => {
      const at = place % rpm.length;
      const damaged = Buffer.from(rpm);
      damaged[at] = (damaged[at] ?? 0) ^ change;
      const outcome = await readRpm(inPieces(damaged), 'damaged.rpm').catch((thrown: unknown) => thrown);
      if (isUnguarded(rpm, at))
        expect(outcome instanceof InvalidArchiveError || 'name' in (outcome as object)).toBe(true);
      else expect(outcome).toBeInstanceOf(InvalidArchiveError);
      expect(outcome).not.toBeInstanceOf(TypeError);
      expect(outcome).not.toBeInstanceOf(RangeError);
    }),
    { numRuns: 500 },
  );
});

test('random bytes after the magic number cause a single clear error', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 600 }), async (bytes) => {
      const begun = Buffer.concat([
        Buffer.from('edabeedb', 'hex'),
        Buffer.alloc(92),
        Buffer.from('8eade801', 'hex'),
        bytes,
      ]);
      await expect(readRpm(inPieces(begun), 'any.rpm')).rejects.toBeInstanceOf(InvalidArchiveError);
    }),
    { numRuns: 500 },
  );
});
