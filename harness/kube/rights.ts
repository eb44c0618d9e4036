// Whether the user may do what holdfast is about to do on a cluster.
import { EnvironmentError } from '../util/errors.ts';
import { filterAsync } from '../util/filter-async.ts';
import { call } from './calls.ts';
import type { Api } from './client.ts';

/** As in a role. */
export interface Right {
  readonly verb: string;
  /** With its subresource, such as pods/log. */
  readonly resource: string;
  readonly group?: string;
}

const OF_NAMESPACES: readonly Right[] = ['create', 'get', 'list', 'patch', 'delete'].map((verb) => ({
  verb,
  resource: 'namespaces',
}));

/**
 * Creates nothing.
 * @param what needs these rights in a new namespace, and those to have one
 * @param otherwise what to do without them
 * @throws EnvironmentError with the rights that the user does not have
 */
export async function requireRights(
  api: Api,
  what: string,
  rights: readonly Right[],
  otherwise = `leave out ${what}`,
): Promise<void> {
  const missing = await filterAsync(
    [...OF_NAMESPACES, ...rights],
    async (right) => !(await isAllowed(api, right)),
  );
  if (missing.length === 0) return;
  const names = missing.map(({ verb, resource }) => `${verb} ${resource}`).join(', ');
  throw new EnvironmentError(`${what} needs rights that you do not have on this cluster: ${names}`, {
    hint: `use a context with these rights, or ${otherwise}`,
  });
}

export async function isAllowed(api: Api, { verb, resource: path, group = '' }: Right): Promise<boolean> {
  const [resource = '', subresource] = path.split('/');
  // The right has to exist for all namespaces, because the new one does not exist yet.
  const body = {
    spec: { resourceAttributes: { verb, resource, group, ...(subresource && { subresource }) } },
  };
  const { status } = await call(api, ({ authorization }) =>
    authorization.createSelfSubjectAccessReview({ body }),
  );
  return status?.allowed === true;
}
