// The ClusterRoles follow from the registry. To update them: npx vitest run --project unit test/no-lab/unit/rules --update
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { expect, test } from 'vitest';
import { applyRules, permissionsNeededByRules, LINT_RULES } from '../../../harness/lint/index.ts';
import type { ClusterRoleRule } from '../../../harness/lint/sections.ts';
import { ROOT } from '../../support/manual.ts';

const ROLES = `# What holdfast lint and holdfast watch need (docs/lint.md). Bind the first role, or both.
# holdfast-read: reads objects, but no Secrets.
# holdfast-failover: lets lint try Secrets, tokens and kubelets through each apiserver. It also allows reading every Secret, acting as the
#   service account "default" of any namespace, and running commands through kubelets. lint does none of that.
`;

/** Without --writes and --from-nodes. */
const OF_WATCH: readonly ClusterRoleRule[] = [
  ...['nodes', 'pods', 'services', 'coordination.k8s.io/leases', 'apps/deployments', 'apps/statefulsets'].map(
    (on) => ({
      verbs: ['list', 'watch'],
      on,
    }),
  ),
  { verbs: ['get'], on: 'services' },
  { verbs: ['get'], on: 'discovery.k8s.io/endpointslices', names: ['kubernetes'] },
];

async function expectFile(name: string, text: string): Promise<void> {
  const filepath = join(ROOT, name);
  await expect(await format(text, { ...(await resolveConfig(filepath)), filepath })).toMatchFileSnapshot(
    filepath,
  );
}

function roleOf(name: string, permissions: readonly ClusterRoleRule[]): string {
  const rules = [...Map.groupBy(permissions, ({ on, names }) => `${on} ${names?.join() ?? ''}`).values()].map(
    (same) => {
      const [{ on = '', names } = {}] = same;
      const verbs = `verbs: [${[...new Set(same.flatMap((one) => one.verbs))].sort().join()}]`;
      if (on.startsWith('/')) return `  - { nonResourceURLs: [${on}], ${verbs} }`;
      const [, group = '', resource] = /^(?:(apps|policy|[\w.]+\.io)\/)?(.*)/.exec(on) ?? [];
      return `  - { apiGroups: ['${group}'], resources: [${resource}], ${names ? `resourceNames: [${names.join()}], ` : ''}${verbs} }`;
    },
  );
  return `apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata: { name: ${name} }\nrules:\n${rules.sort().join('\n')}\n`;
}

test('fixtures/access/roles.yaml has what the rules and watch read', async () => {
  const all = [...permissionsNeededByRules(), ...OF_WATCH];
  const roles = [
    roleOf(
      'holdfast-read',
      all.filter(({ isPowerful }) => !isPowerful),
    ),
    roleOf(
      'holdfast-failover',
      all.filter(({ isPowerful }) => isPowerful),
    ),
  ];
  await expectFile('fixtures/access/roles.yaml', `${ROLES}${roles.join('---\n')}`);
});

test('a rule follows only from rules that exist', () => {
  expect(
    [...LINT_RULES.values()]
      .flatMap(({ followsFrom = [] }) => followsFrom)
      .filter((id) => !LINT_RULES.has(id)),
  ).toEqual([]);
});

test('a rule whose section could not be read is skipped, and one whose section cannot exist is not', () => {
  expect(applyRules({ dns: { unread: 'forbidden' } })).toMatchObject({
    findings: [],
    skipped: ['dns-down', 'dns-on-one-node'],
  });
  expect(applyRules({})).toMatchObject({ findings: [], skipped: [] });
});
