// Handles references to environment variables, such as ${SHOP_TOKEN}, in texts that users write.
const ENV_REFERENCE_PATTERN = /\$\{([A-Za-z_]\w*)\}/g;

/** Replaces each ${NAME} with the value of the environment variable, or with an empty string if the variable is not set. */
export function expandEnvVariables(text: string): string {
  return text.replaceAll(ENV_REFERENCE_PATTERN, (_, name: string) => process.env[name] ?? '');
}

export function referencedVariables(text: string): readonly string[] {
  return [...text.matchAll(ENV_REFERENCE_PATTERN)].map(([, name = '']) => name);
}

/** Returns the names of the environment variables that the text refers to but that are not set. */
export function unsetVariables(text: string): readonly string[] {
  return referencedVariables(text).filter((name) => process.env[name] === undefined);
}
