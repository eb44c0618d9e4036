// What `holdfast attach --kubeconfig` creates on a cluster, and why it does not, with a server on loopback that has no hosts.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { waitFor } from '../../../harness/util/wait.ts';
import { type Started, startHoldfast } from '../../support/holdfast-command.ts';
import type { ApiObject, ScriptedApi } from '../../support/probes/scripted-api.ts';
import { makeCertificate } from '../../support/probes/scripted-servers.ts';
import { startWatchedApi, writeKubeconfig } from '../../support/probes/watched-api.ts';

const NAMESPACES = '/api/v1/namespaces';
const NODES = '/api/v1/nodes';
const PODS = `${NAMESPACES}/holdfast-access/pods`;
const LIMIT = { timeout: 120_000 };
const folder = mkdtempSync(join(tmpdir(), 'holdfast-pod-access-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function start(): Promise<{ api: ScriptedApi; attach: (...flags: readonly string[]) => Started }> {
  const certificate = await makeCertificate(folder, 'api');
  const api = await startWatchedApi(certificate);
  onTestFinished(() => api.close());
  const kubeconfig = await writeKubeconfig(folder, api.url, certificate);
  return { api, attach: (...flags) => startHoldfast(folder, 'attach', '--kubeconfig', kubeconfig, ...flags) };
}

test('nothing is created without consent or rights', LIMIT, async () => {
  const { api, attach } = await start();
  const asked = await attach().ended;
  expect(asked.stderr).toContain('Start a privileged pod on 1 node (cp-1)');
  expect(asked.stderr).toContain('confirm with --yes');
  expect(asked.exitCode).toBe(3);

  api.denied.add('create pods');
  const refused = await attach('--yes').ended;
  expect(refused.stderr).toContain(
    'access through pods needs rights that you do not have on this cluster: create pods',
  );
  expect(refused.exitCode).toBe(4);
  expect(api.creates).toBe(0);
});

test('what the cluster rejects is reported with what to allow', LIMIT, async () => {
  const { api, attach } = await start();
  api.create = 403;
  const { exitCode, stderr } = await attach('--yes').ended;
  expect(stderr).toContain('the cluster rejects Namespace holdfast-access: HTTP status 403: scripted');
  expect(stderr).toContain(
    'allow privileged pods with hostPID and hostNetwork in the namespace holdfast-access',
  );
  expect(exitCode).toBe(4);
});

test('exactly the printed objects are created, and removed when a host is unsuitable', LIMIT, async () => {
  const { api, attach } = await start();
  const printed = parseAllDocuments((await attach('--print-access').ended).stdout);
  const attaching = attach('--yes');
  const pod = await waitFor('the pod', { timeoutMs: 60_000 }, () => {
    const [found] = api.objects(PODS);
    return Promise.resolve(found ? { done: found } : { missing: 'it does not exist' });
  });
  const created = [
    ...api.objects(NAMESPACES),
    ...api.objects(`${NAMESPACES}/holdfast-access/serviceaccounts`),
    pod,
  ];
  expect(created.map(asWritten)).toEqual(printed.map((document) => document.toJS() as object));

  const terminated = { exitCode: 1, message: 'the host does not run systemd\n' };
  api.put(PODS, { ...pod, status: { containerStatuses: [{ state: { terminated } }] } });
  const { exitCode, stderr } = await attaching.ended;
  expect(stderr).toContain('cp-1: the host does not run systemd');
  expect(exitCode).toBe(4);
  expect(api.objects(NAMESPACES)).toEqual([]);
});

test(
  'a namespace that cannot be removed does not hide why the access failed',
  { ...LIMIT, tags: ['night'] },
  async () => {
    const { api, attach } = await start();
    api.refusesDeletes = true;
    const { ended } = attach('--yes');
    await expect.poll(() => api.objects(PODS), { timeout: 60_000 }).toHaveLength(1);
    const terminated = { exitCode: 1, message: 'the host does not run systemd\n' };
    for (const pod of api.objects(PODS))
      api.put(PODS, { ...pod, status: { containerStatuses: [{ state: { terminated } }] } });
    const { exitCode, stderr } = await ended;
    expect(stderr).toContain('cp-1: the host does not run systemd');
    expect(stderr).toContain('remove the pods: kubectl delete namespace holdfast-access');
    expect(exitCode).toBe(4);
  },
);

test('pods that stay are refused without what they need', LIMIT, async () => {
  const { api, attach } = await start();
  const refusal = async (...flags: readonly string[]): Promise<string> => {
    const { exitCode, stderr } = await attach('--yes', ...flags).ended;
    expect(exitCode).toBe(3);
    return stderr;
  };
  expect(await refusal('--from-node', 'cp-1')).toContain('--from-node needs the image of holdfast');
  expect(await refusal('--from-node', 'cp-2', '--pod-image', 'holdfast')).toMatch(
    /unknown node "?cp-2.*cp-1/s,
  );

  const [node] = api.objects(NODES);
  const status = { ...(node?.['status'] as object), nodeInfo: { osImage: 'Talos (v1.11.5)' } };
  api.put(NODES, { metadata: { name: 'cp-1' }, ...node, status });
  expect(await refusal()).toContain('Talos has no programs for faults, so it needs the image of holdfast');
  expect(await refusal('--pod-image', 'holdfast')).toContain('context prod has no client certificate');
  expect(api.creates).toBe(0);
});

test('pods that stay are not replaced, and are removed after holdfast was killed', LIMIT, async () => {
  const { api, attach } = await start();
  const { child, ended } = attach('--yes', '--from-node', 'cp-1', '--pod-image', 'holdfast');
  await expect.poll(() => api.objects(PODS), { timeout: 60_000 }).toHaveLength(2);
  child.kill('SIGKILL');
  await ended;

  const other = await attach('--yes', '--name', 'other').ended;
  expect(other.stderr).toContain(
    'the cluster is attached already, with pods in the namespace holdfast-access',
  );
  expect(api.objects(NAMESPACES)).toHaveLength(1);

  const { stdout, stderr, exitCode } = await startHoldfast(folder, 'down', '--cluster', 'prod').ended;
  expect([exitCode, stdout]).toEqual([0, 'removed the namespace holdfast-access of prod\n']);
  expect(stderr).toContain('the nodes may keep an SSH server on port 20022');
  expect(api.objects(NAMESPACES)).toEqual([]);
});

function asWritten({ metadata, ...rest }: ApiObject): object {
  return { ...rest, metadata: { ...metadata, uid: undefined, resourceVersion: undefined } };
}
