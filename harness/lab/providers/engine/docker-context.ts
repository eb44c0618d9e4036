// Finds the engine that the user has chosen, by the rules of the command docker.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { valueAtPath } from '../../../config/located-yaml.ts';

export interface DockerContext {
  readonly name: string;
  /** The address of its engine, or undefined if the context does not exist. */
  readonly host: string | undefined;
}

/** Returns undefined for the default context, which DOCKER_HOST always selects. */
export function currentDockerContext(env: NodeJS.ProcessEnv = process.env): DockerContext | undefined {
  if (env.DOCKER_HOST) return undefined;
  const folder = env.DOCKER_CONFIG || join(homedir(), '.docker');
  const name = env.DOCKER_CONTEXT || textInJsonFile(join(folder, 'config.json'), ['currentContext']);
  if (!name || name === 'default') return undefined;
  const file = join(folder, 'contexts/meta', createHash('sha256').update(name).digest('hex'), 'meta.json');
  return { name, host: textInJsonFile(file, ['Endpoints', 'docker', 'Host']) };
}

function textInJsonFile(file: string, path: readonly string[]): string | undefined {
  try {
    const value = valueAtPath(JSON.parse(readFileSync(file, 'utf8')), path);
    return typeof value === 'string' ? value : undefined;
  } catch {
    // The command docker also continues without a configuration that it cannot read.
    return undefined;
  }
}
