// Uses holdfast on the stand-in for MicroK8s, whose workers have a load balancer of their own.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Provider } from '../../../harness/hosts/provider.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { User } from '../../support/clusters/as-a-user.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';

describe('the stand-in for MicroK8s', () => {
  const folder = keptFolder('workers');
  const runId = newRunId(new Date());
  let provider: Provider;
  let user: User;

  beforeAll(async () => {
    provider = await providerDefinition('containers').open(await testImages());
    const where = { provider, runId, folder, progress: silentProgress };
    user = new User(await makeForeignCluster({ ...where, variant: 'MicroK8s', way: 'management' }), folder);
  });

  afterAll(async () => {
    await provider.destroy(runId);
  });

  test('the distribution is recognised', async () => {
    expect(await user.attach()).toContain('(MicroK8s) on containerd, 3 control-plane nodes, 2 workers');
  });

  test('a run also measures the API as kubelets and pods see it', async () => {
    const [result] = await user.run('kill-apiserver');
    expect(problemsIn(user.journals.at(-1) ?? '', ['kill-apiserver'])).toEqual([]);
    const { probes = [], faults } = result ?? {};
    expect(faults).toMatchObject([{ kind: 'kill-process' }]);
    const inside = probes.filter(({ from, samples, failures }) => from !== undefined && samples > failures);
    expect(inside.map(({ capability, from }) => `${capability} ${from ?? ''}`).toSorted()).toEqual([
      ...['node-api worker-1', 'node-api worker-2'],
      ...['pod-api worker-1', 'pod-api worker-2'],
    ]);
    expect(readFileSync(join(folder, 'reports', 'latest', 'report.md'), 'utf8')).toContain(inside[0]?.name);
  });

  test('scenarios about etcd are unavailable, because it has another database', async () => {
    expect(await user.run('etcd-leader-down')).toMatchObject([
      { unavailable: 'no known host of this cluster runs etcd' },
    ]);
  });

  test('behind a load balancer, a run without names has scenarios that need no VIP', async () => {
    expect(await user.preview()).toMatch(/kill-apiserver\b[^-].*isolate-master.*power-off-master/s);
  });

  test('the cluster is unchanged afterwards', () => user.detach());
});
