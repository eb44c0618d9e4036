// References to environment variables in texts that users write, such as ${SHOP_TOKEN}.
const REFERENCE = /\$\{([A-Za-z_]\w*)\}/g;

/** The text with the values of the variables; those that are not set are left out. */
export function fromEnvironment(text: string): string {
  return text.replaceAll(REFERENCE, (_, name: string) => process.env[name] ?? '');
}

export function referencedVariables(text: string): readonly string[] {
  return [...text.matchAll(REFERENCE)].map(([, name = '']) => name);
}

/** Names of variables that the text refers to and that are not set. */
export function unsetVariables(text: string): readonly string[] {
  return referencedVariables(text).filter((name) => process.env[name] === undefined);
}
