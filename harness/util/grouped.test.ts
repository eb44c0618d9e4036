import { expect, test } from 'vitest';
import { sumByKey } from './grouped.ts';

test('numbers are added up by name', () => {
  expect(sumByKey([{ a: 1, b: 2 }, {}, { b: 3 }])).toEqual({ a: 1, b: 5 });
});
