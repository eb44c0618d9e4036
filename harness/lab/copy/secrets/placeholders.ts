// Replaces secret values by placeholders, and tracks the variables that hold secrets across all files of a cluster.
import { isSecretName, isSystemPath, REFERENCE_PATTERN, referencesIn } from './words.ts';

/** A login is "user:password". Both parts are replaced, because the user can be a token. A header's value may begin with a scheme. */
export type SecretForm = 'value' | 'login' | 'header' | 'vrrp';

/** keepalived ignores the rest of a password. */
const VRRP_PASSWORD_LENGTH = 8;

/**
 * Equal secrets get the same number, so a check that logs in to HAProxy still works, and different VRRP passwords still split the cluster.
 * A number reveals nothing about the secret, unlike a hash.
 */
export class Placeholders {
  /** The names of hosts, functions and ACLs, which are harmless as arguments. */
  readonly names = new Set<string>();
  /** The variables that a file sets. */
  readonly variables = new Set<string>();
  /** The variables that are passed to an unknown program, where even a small number may be a password. */
  readonly unverifiedVariables = new Set<string>();
  readonly #numbers = { masked: new Map<string, number>(), vrrp: new Map<string, number>() };
  readonly #secretVariables = new Map<string, SecretForm>();

  /** Grows whenever a file reveals something that affects other files. */
  get knowledge(): number {
    return this.names.size + this.variables.size + this.unverifiedVariables.size + this.#secretVariables.size;
  }

  restartNumbers(): void {
    for (const numbers of Object.values(this.#numbers)) numbers.clear();
  }

  /** Records that a file sets the variable, and returns the value that the copy may have. Returns undefined unless the variable is secret. */
  assign(name: string, value: string): string | undefined {
    this.variables.add(name);
    const form = this.#secretVariables.get(name);
    return form === undefined ? this.maskNamed(name, value) : this.mask(value, form);
  }

  /** Returns undefined unless the name suggests a secret. A switch, or the path of a key, stays as it is. */
  maskNamed(name: string, value: string): string | undefined {
    if (!isSecretName(name)) return undefined;
    const isHarmless = /^(?:true|false|[01])$/.test(value) || (!/pass|pw/i.test(name) && isSystemPath(value));
    return isHarmless ? value : this.mask(value, 'header');
  }

  mask(value: string, form: SecretForm = 'value'): string {
    const [, user, password = ''] = (form === 'login' && /^([^:]*):(.*)$/s.exec(value)) || [];
    if (user !== undefined) return `${this.mask(user)}:${this.mask(password)}`;
    const [scheme] = (form === 'header' && /^(?:Bearer|Basic|Token) +/i.exec(value)) || [];
    if (scheme !== undefined) return `${scheme}${this.mask(value.slice(scheme.length))}`;
    const names = referencesIn(value);
    for (const name of names.filter((one) => !this.#secretVariables.has(one)))
      this.#secretVariables.set(name, form);
    // A variable that no file sets may be a password that begins with a dollar sign.
    const isIndirect = names.every((name) => this.variables.has(name) || isSystemPath(name));
    if (isIndirect && value.replaceAll(REFERENCE_PATTERN, '') === '') return value;
    return form === 'vrrp'
      ? this.placeholder(value.slice(0, VRRP_PASSWORD_LENGTH), 'vrrp')
      : this.placeholder(value);
  }

  /** Unlike `mask`, this does not make the variables in the value secret. */
  placeholder(value: string, kind: 'masked' | 'vrrp' = 'masked'): string {
    const numbers = this.#numbers[kind];
    const number = numbers.get(value) ?? numbers.size + 1;
    numbers.set(value, number);
    return `${kind}${number}`;
  }
}
