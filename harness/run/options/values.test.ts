import { describe, expect, it } from 'vitest';
import { durationUpTo, NAME_VALUE_PAIRS, SHARD_VALUE } from './values.ts';

describe('a duration on the command line', () => {
  it.each([
    ['500ms', 500],
    ['30s', 30_000],
    ['1.5s', 1_500],
    ['2m', 120_000],
    ['1h', 3_600_000],
  ])('%s is %i ms', (text, durationMs) => {
    expect(durationUpTo('1h').parse?.(text)).toBe(durationMs);
  });

  it.each(['30', 's', '-1s', '0s', '61m', '5 s', '1d', ''])('"%s" is refused', (text) => {
    expect(() => durationUpTo('1h').parse?.(text)).toThrow('maximum: 1h');
  });
});

describe('named values on the command line', () => {
  it('are collected; the last one wins', () => {
    const first = NAME_VALUE_PAIRS.parse?.('process=kubelet', {});
    expect(NAME_VALUE_PAIRS.parse?.('note=a=b', first)).toEqual({ process: 'kubelet', note: 'a=b' });
    expect(NAME_VALUE_PAIRS.parse?.('process=etcd', first)).toEqual({ process: 'etcd' });
  });

  it('need a name and a value', () => {
    expect(() => NAME_VALUE_PAIRS.parse?.('=x', {})).toThrow('name=value');
    expect(() => NAME_VALUE_PAIRS.parse?.('x', {})).toThrow('name=value');
  });
});

it.each(['0/4', '5/4', '1/0', '3', '1/4/2', '-1/4', '1.5/4', ''])('--shard %j is refused', (text) => {
  expect(() => SHARD_VALUE.parse?.(text)).toThrow(/such as 1\/4 to 4\/4/);
});
