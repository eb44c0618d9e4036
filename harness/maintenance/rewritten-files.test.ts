// test/fixtures/kubeadm has what kubeadm v1.34.3 wrote on the first node of the test cluster.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { FakeHost } from '../../test/support/hosts/fake-host.ts';
import { CONTROL_PLANE_PROGRAMS } from '../domain/control-plane-pods.ts';
import { KUBELET_CONFIG_PATH, findLostSettings, readKubeadmInput } from './rewritten-files.ts';

const PROGRAMS = [...CONTROL_PLANE_PROGRAMS, 'etcd'];
const ENCRYPTION = '--encryption-provider-config=/etc/kubernetes/pki/secrets.yaml';
const KUBELET = 'kind: KubeletConfiguration\ncgroupDriver: systemd\n';

type Edit = readonly [from: string, to: string];

interface Node {
  /** Edits of all manifests and of the ClusterConfiguration. */
  readonly manifests?: readonly Edit[];
  readonly config?: Edit;
  readonly kubelet?: string;
  /** File name → text, in the folder that upgrade.flags names. */
  readonly patches?: Readonly<Record<string, string>>;
}

function fixture(name: string, edits: readonly Edit[]): string {
  const text = readFileSync(new URL(`../../test/fixtures/kubeadm/${name}.yaml`, import.meta.url), 'utf8');
  return edits.reduce((edited, [from, to]) => edited.replace(from, to), text);
}

async function lostOn({
  manifests = [],
  config,
  kubelet = KUBELET,
  patches,
}: Node): Promise<readonly string[]> {
  const host = new FakeHost('cp-a');
  for (const name of PROGRAMS)
    await host.upload(`/etc/kubernetes/manifests/${name}.yaml`, fixture(name, manifests));
  await host.upload(KUBELET_CONFIG_PATH, kubelet);
  const data = {
    ClusterConfiguration: fixture('cluster-configuration', config ? [config] : []),
    kubelet: KUBELET,
  };
  host.when('sh -c', { stdout: JSON.stringify({ data }) });
  const files = Object.entries(patches ?? {}).map(([name, text]) => `\n@@ ${name}\n${text}`);
  host.when('sh -euc', { stdout: files.join('') });
  const upgrade = { to: 'v1.35.0', kubeadm: 'a', kubelet: 'b', flags: patches ? '--patches=/patches' : '' };
  const clauses = await findLostSettings(
    host,
    PROGRAMS,
    await readKubeadmInput(host, { ...STACKED, upgrade }),
  );
  return clauses.map((clause) => clause.replace(/, (which|so) .*/, ''));
}

const withFlag = (flag: string): readonly Edit[] => [['--allow-privileged=true', flag]];
const withArgs = (args: string): Edit => ['apiServer: {}', `apiServer: { ${args} }`];
const ENCRYPTED = { manifests: withFlag(ENCRYPTION) };
const LOSES_ENCRYPTION = 'kube-apiserver on cp-a would lose --encryption-provider-config';
const AUDITED = [
  ...withFlag('--audit-log-path=/var/log/audit/log'),
  ['mountPath: /etc/ssl/certs', 'mountPath: /var/log/audit'],
] as const;
const AUDIT_ARGS = 'extraArgs: { audit-log-path: /var/log/audit/log }';
const CLOSED = {
  manifests: withFlag('--anonymous-auth=false'),
  config: withArgs("extraArgs: { anonymous-auth: 'false' }"),
};

test.each<[string, Node]>([
  ['as kubeadm wrote it', {}],
  [
    'with extraArgs',
    {
      ...ENCRYPTED,
      config: withArgs(
        'extraArgs: [{ name: encryption-provider-config, value: /etc/kubernetes/pki/secrets.yaml }]',
      ),
    },
  ],
  [
    'with extraVolumes',
    { manifests: AUDITED, config: withArgs(`${AUDIT_ARGS}, extraVolumes: [{ mountPath: /var/log/audit }]`) },
  ],
  ['with a patch', { ...ENCRYPTED, patches: { 'kube-apiserver0+json.yaml': `- value: ${ENCRYPTION}` } }],
  ['with patched probes', { ...CLOSED, patches: { 'kube-apiserver.yaml': 'livenessProbe: {}' } }],
  ["with kubelet's own settings", { kubelet: `${KUBELET}resolvConf: /run/resolv.conf\nsyncFrequency: 0s\n` }],
])('a node loses nothing %s', async (_, node) => {
  expect(await lostOn(node)).toEqual([]);
});

test.each<[string, Node]>([
  [LOSES_ENCRYPTION, ENCRYPTED],
  [
    LOSES_ENCRYPTION,
    {
      ...ENCRYPTED,
      patches: { 'kube-scheduler.yaml': ENCRYPTION, 'kube-apiserver.yaml': `# ${ENCRYPTION}` },
    },
  ],
  [
    'kube-apiserver on cp-a would lose the value of --enable-admission-plugins',
    { manifests: [['=NodeRestriction', '=NodeRestriction,AlwaysPullImages']] },
  ],
  ['etcd on cp-a would lose the value of --election-timeout', { config: ['2500', '1000'] }],
  [
    'kube-apiserver on cp-a would lose the volume /var/log/audit',
    { manifests: AUDITED, config: withArgs(AUDIT_ARGS) },
  ],
  ['kube-apiserver on cp-a refuses anonymous requests', CLOSED],
  [
    `kubelet on cp-a would lose cgroupDriver, maxPods of ${KUBELET_CONFIG_PATH}`,
    { kubelet: 'cgroupDriver: cgroupfs\nmaxPods: 200' },
  ],
])('%s', async (clause, node) => {
  expect(await lostOn(node)).toEqual([clause]);
});

test('a configuration that cannot be read is an error', async () => {
  await expect(lostOn({ config: withArgs('extraArgs: 5') })).rejects.toThrow(
    'invalid at apiServer.extraArgs',
  );
  const host = new FakeHost('cp-a').when('sh -c', { exitCode: 1, stderr: 'Unauthorized\n' });
  await expect(readKubeadmInput(host, STACKED)).rejects.toThrow(
    /cannot read kubeadm-config .*: Unauthorized/,
  );
});
