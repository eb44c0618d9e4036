// Checks that the user has the RBAC permissions that holdfast needs on a cluster.
import { EnvironmentError } from '../util/errors.ts';
import { filterAsync } from '../util/filter-async.ts';
import { callTypedApi } from './calls.ts';
import type { KubeApi } from './client.ts';

/** A verb on a resource, as in an RBAC rule. */
export interface RequiredPermission {
  readonly verb: string;
  /** The resource, including any subresource, such as pods/log. */
  readonly resource: string;
  readonly group?: string;
  /** By default, the permission must hold in all namespaces. */
  readonly namespace?: string;
}

const NAMESPACE_PERMISSIONS: readonly RequiredPermission[] = ['create', 'get', 'list', 'patch', 'delete'].map(
  (verb) => ({
    verb,
    resource: 'namespaces',
  }),
);

/**
 * Checks the given permissions, and the permissions to manage namespaces, without creating anything.
 * @param what the feature that needs the permissions, for the error message
 * @param otherwise the alternative to suggest if permissions are missing
 * @throws EnvironmentError that lists the missing permissions
 */
export async function requirePermissions(
  api: KubeApi,
  what: string,
  rights: readonly RequiredPermission[],
  otherwise = `leave out ${what}`,
): Promise<void> {
  // The permissions are checked cluster-wide, because holdfast's namespace does not exist yet.
  const missing = await filterAsync(
    [...NAMESPACE_PERMISSIONS, ...rights],
    async (right) => !(await hasPermission(api, right)),
  );
  if (missing.length === 0) return;
  const names = missing.map(({ verb, resource }) => `${verb} ${resource}`).join(', ');
  throw new EnvironmentError(`${what} needs rights that you do not have on this cluster: ${names}`, {
    hint: `use a context with these rights, or ${otherwise}`,
  });
}

export async function hasPermission(
  api: KubeApi,
  { verb, resource: path, group = '', namespace }: RequiredPermission,
): Promise<boolean> {
  const [resource = '', subresource] = path.split('/');
  const body = {
    spec: {
      resourceAttributes: {
        verb,
        resource,
        group,
        ...(subresource && { subresource }),
        ...(namespace && { namespace }),
      },
    },
  };
  const { status } = await callTypedApi(api, ({ authorization }) =>
    authorization.createSelfSubjectAccessReview({ body }),
  );
  return status?.allowed === true;
}
