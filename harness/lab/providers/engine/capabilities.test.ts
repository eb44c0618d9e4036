import { expect, test } from 'vitest';
import { parseMissingCapabilities } from './capabilities.ts';

const status = (bounding: string): string => `Name:\tnode\nCapEff:\t0000000000000000\nCapBnd:\t${bounding}\n`;

test('reports nothing for a full bounding set, also on older kernels', () => {
  expect(parseMissingCapabilities(status('000001ffffffffff'), 40)).toEqual([]);
  expect(parseMissingCapabilities(status('0000003fffffffff'), 37)).toEqual([]);
});

test('lists missing capabilities', () => {
  expect(parseMissingCapabilities(status('000001fffeffffff'), 40)).toEqual(['SYS_RESOURCE']);
  expect(parseMissingCapabilities(status('0000003fffffffff'), 40)).toEqual([
    'PERFMON',
    'BPF',
    'CHECKPOINT_RESTORE',
  ]);
});

test('lists all capabilities if there is no bounding set', () => {
  expect(parseMissingCapabilities('Name:\tnode\n', 40)).toHaveLength(41);
});
