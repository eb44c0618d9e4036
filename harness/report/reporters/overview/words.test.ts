import { expect, test } from 'vitest';
import { plainLength } from './words.ts';

test('an outage without an end has a length only if more than one request failed', () => {
  const lengths = [0, 400].map((lowerMs) => plainLength({ kind: 'outage', lowerMs, upperMs: undefined }));
  expect(lengths).toEqual(['an unknown time', 'at least 0.4 s']);
});
