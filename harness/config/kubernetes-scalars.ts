// Kubernetes reads a dialect of YAML 1.1, in which 0755 is octal and "yes" is true, but dates and 12:30 stay texts. No schema of the yaml
// library matches that dialect.

const TRUE_PATTERN = /^(y|Y|yes|Yes|YES|true|True|TRUE|on|On|ON)$/;
const FALSE_PATTERN = /^(n|N|no|No|NO|false|False|FALSE|off|Off|OFF)$/;
const NULL_PATTERN = /^(~|null|Null|NULL|)$/;
const NUMBER_PATTERN = /^([-+]?)(0x[\da-f]+|0o[0-7]+|0b[01]+|(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?)$/i;

/** Returns the value that kubectl gives to a scalar without quotes or a tag. */
export function kubernetesScalar(text: string): string | number | boolean | null {
  if (TRUE_PATTERN.test(text)) return true;
  if (FALSE_PATTERN.test(text)) return false;
  if (NULL_PATTERN.test(text)) return null;
  const [, sign, digits] = NUMBER_PATTERN.exec(/^[-+\d]/.test(text) ? text.replaceAll('_', '') : text) ?? [];
  if (digits === undefined) return text;
  const value = Number(digits.replace(/^0(?=[0-7]+$)/, '0o'));
  // A commit such as 12e4567 is too large for a number.
  if (!Number.isFinite(value)) return text;
  return sign === '-' ? -value : value;
}
