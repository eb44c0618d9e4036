// Prepares the output of other programs for reports and error messages.
import { stripControlCharacters } from './escape.ts';
import { createSecretMasker } from './secrets.ts';
import { truncateMiddle } from './text.ts';

const MAX_LINE_LENGTH = 400;

/** Returns the last lines, without secrets and control characters. The masking comes first, because a cut could hide what marks a secret. */
export function quotableEnd(output: string, lines: number): string {
  return createSecretMasker()(stripControlCharacters(output))
    .trimEnd()
    .split('\n')
    .slice(-lines)
    .map((line) => truncateMiddle(line, MAX_LINE_LENGTH))
    .join('\n');
}
