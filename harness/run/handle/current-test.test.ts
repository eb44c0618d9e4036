import { describe, expect, test } from 'vitest';
import { callingTest } from './current-test.ts';

const outside = callingTest(undefined);

describe('the shop', () => {
  test('has a title', ({ signal }) => {
    expect(callingTest(undefined)).toEqual({ title: 'the shop > has a title', signal });
    expect(outside).toEqual({});
  });
});

test.concurrent.for(['first', 'second'])('%s concurrent test', async (which, { signal }) => {
  await new Promise((resolve) => setTimeout(resolve, 10));
  expect(callingTest(signal).title).toBe(`${which} concurrent test`);
  expect(callingTest(undefined)).toEqual({});
});
