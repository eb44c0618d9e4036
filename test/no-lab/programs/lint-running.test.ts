// `holdfast lint` on a running cluster: with a kubeconfig against a server on loopback, and with the answers of fake hosts.
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { lintSnapshot } from '../../../harness/advise/lint-report.ts';
import { snapshotOfTestbed } from '../../../harness/run/testbeds/snapshot.ts';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { hostsWithRole } from '../../../harness/domain/description.ts';
import type { LintFinding } from '../../../harness/domain/finding.ts';
import { fakeLab } from '../../support/hosts/fake-lab.ts';
import type { ScriptedApi } from '../../support/probes/scripted-api.ts';
import { makeCertificate } from '../../support/probes/scripted-servers.ts';
import { startWatchedApi, writeKubeconfig } from '../../support/probes/watched-api.ts';

const HOLDFAST = join(import.meta.dirname, '../../../bin/holdfast.mjs');
const LIMIT = { timeout: 60_000 };
const folder = mkdtempSync(join(tmpdir(), 'holdfast-lint-running-'));
afterAll(() => rmSync(folder, { recursive: true }));

interface Linted {
  readonly code: unknown;
  readonly err: string;
  readonly reports: readonly {
    readonly subject: string;
    readonly findings: readonly LintFinding[];
    readonly checked: readonly string[];
    readonly notChecked: readonly string[];
    readonly needsAccess: readonly string[];
  }[];
}

function lint(...words: readonly string[]): Promise<Linted> {
  const env = { ...process.env, HOME: folder, HOLDFAST_STATE_DIR: join(folder, 'state') };
  return new Promise((resolve) => {
    execFile(process.execPath, [HOLDFAST, 'lint', '--json', ...words], { env }, (error, out, err) => {
      const reports = JSON.parse(out || '[]') as Linted['reports'];
      resolve({ code: error?.code ?? 0, err, reports });
    });
  });
}

const WEBHOOKS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
const READY = { conditions: [{ type: 'Ready', status: 'True' }] };
const NO_SYSTEM = {
  key: 'kubernetes.io/metadata.name',
  operator: 'NotIn',
  values: ['kube-system', 'policy'],
};

function addWebhook(api: ScriptedApi, name: string, change: object): void {
  const webhook = {
    name: `${name}.example.com`,
    clientConfig: { service: { namespace: 'policy', name } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    ...change,
  };
  api.put(WEBHOOKS, { metadata: { name }, webhooks: [webhook] });
}

test('a kubeconfig shows certificate, size of etcd and webhooks', LIMIT, async () => {
  const certificate = await makeCertificate(folder, 'api');
  const api = await startWatchedApi(certificate);
  onTestFinished(() => api.close());
  api.put('/api/v1/namespaces/kube-system/pods', {
    metadata: { name: 'etcd-cp-1', labels: { component: 'etcd' } },
    spec: { nodeName: 'cp-1', containers: [{ image: 'registry.k8s.io/etcd:3.5.16-0', command: ['etcd'] }] },
    status: READY,
  });
  for (const nodeName of ['w-1', 'w-2']) {
    const metadata = { name: `dns-${nodeName}`, labels: { 'k8s-app': 'kube-dns' } };
    api.put('/api/v1/namespaces/kube-system/pods', {
      metadata,
      spec: { nodeName, containers: [] },
      status: READY,
    });
  }
  api.texts.set('/metrics', () => 'apiserver_storage_size_bytes{storage_cluster_id="etcd-0"} 1.9e+09\n');
  addWebhook(api, 'blocks', {});
  addWebhook(api, 'ignored', { failurePolicy: 'Ignore' });
  addWebhook(api, 'elsewhere', { namespaceSelector: { matchExpressions: [NO_SYSTEM] } });
  addWebhook(api, 'chosen-pods', { objectSelector: { matchLabels: { inject: 'yes' } } });
  addWebhook(api, 'namespaced', {
    rules: [
      { apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['nodes'], scope: 'Namespaced' },
    ],
  });
  addWebhook(api, 'services', {
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['services'] }],
  });

  const { code, reports } = await lint(
    '--kubeconfig',
    await writeKubeconfig(folder, api.url, certificate),
    '--junit',
    join(folder, 'lint.xml'),
  );
  const [report] = reports;
  expect(report?.notChecked).toEqual([]);
  expect(report?.subject).toBe('prod');
  expect(report?.checked).toContain('6 admission webhooks');
  const found = report?.findings.filter(({ id }) => !id.startsWith('certificate'));
  expect(found?.map(({ id, where }) => `${id} ${where}`)).toEqual([
    'webhook-without-backend validatingwebhookconfigurations/blocks (blocks.example.com)',
    'etcd-tolerates-nothing hosts',
    'one-master hosts',
    'etcd-nearly-full etcd',
    'etcd-watch-misses-delete cp-1',
    'etcd-snapshot-in-defragmentation cp-1',
    'etcd-stale-after-pause cp-1',
    'etcd-before-3.6 cp-1',
  ]);
  expect(found?.[0]?.consequence).toContain('pods in kube-system; pods in policy, its own namespace');
  expect(code).toBe(1);

  expect(report?.needsAccess.join()).toMatch(/holdfast attach/);
  expect(readFileSync(join(folder, 'lint.xml'), 'utf8')).toMatch(
    /name="etcd-nearly-full \(etcd\)">\s<failure.*<skipped/s,
  );

  // Nothing was written.
  expect(api.creates).toBe(0);
});

test('what cannot be read is named, and the result is not a pass', LIMIT, async () => {
  const certificate = await makeCertificate(folder, 'silent');
  const api = await startWatchedApi(certificate);
  const kubeconfig = await writeKubeconfig(folder, api.url, certificate);
  await api.close();
  const { code, reports } = await lint('--kubeconfig', kubeconfig);
  expect(reports[0]?.notChecked.map((text) => text.split(':')[0])).toEqual(['certificates', 'the API']);
  expect(reports[0]).toMatchObject({ answer: 'cannot tell' });
  expect(code).toBe(2);
});

test('bad input is one error', LIMIT, async () => {
  const both = await lint('--cluster', 'prod', 'keepalived.conf');
  expect(both.code).toBe(3);
  expect(both.err).toContain('either files, or --cluster');
  const none = await lint('--kubeconfig', join(folder, 'missing'));
  expect(none.code).toBe(3);
});

describe('on the hosts of a cluster', () => {
  const { topology } = loadTopology('reference');
  const [NODE = '', OTHER = ''] = hostsWithRole(topology, 'etcd').map(({ name }) => name);
  const status = (id: number): string =>
    JSON.stringify({ header: { member_id: String(id) }, version: '3.5.30', dbSize: '2147483648' });

  test('certificates and etcd are read, and a host that does not answer is named', LIMIT, async () => {
    const { cert } = await makeCertificate(folder, 'hosts');
    const lab = fakeLab(topology);
    lab.hosts.forEach((host, index) => {
      const isDown = host.name === NODE;
      host.when(
        'sh -s',
        isDown ? { exitCode: 255 } : { stdout: `@@ /etc/kubernetes/pki/apiserver.crt\n${cert}` },
      );
      const alarms = '{"header": {}, "alarms": [{"memberID": "4", "alarm": "NOSPACE"}]}';
      const answers = {
        '/status': status(index),
        '/alarm': alarms,
        '/metrics': '2.147483648e+09',
      };
      host.when('sh -c', ({ argv }) => ({
        stdout: Object.entries(answers).find(([path]) => argv.join().includes(path))?.[1] ?? '',
      }));
    });
    const { checked, notChecked, findings } = lintSnapshot(await snapshotOfTestbed(lab));
    expect(checked.join('\n')).toContain('etcd 3.5.30 with 1 member; largest database: 2048 MiB of 2048 MiB');
    expect(notChecked.map((text) => text.split(':')[0])).toEqual([
      `certificates of ${NODE}`,
      'hidden defects',
      'whether timers and etcd servers have changed since they were stored',
    ]);
    const found = findings.map(({ id, where }) => `${id} ${where}`);
    expect(found).toContain(`etcd-alarm ${OTHER}`);
    expect(found).toContain(`etcd-nearly-full ${OTHER}`);
  });

  test('private keys stay on the host', () => {
    const source = readFileSync(
      join(import.meta.dirname, '../../../harness/cluster/inspection/certificates.ts'),
      'utf8',
    );
    expect(source).not.toMatch(/client-key-data|PRIVATE KEY/);
  });
});
