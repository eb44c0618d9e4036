// npm run bench:without: holdfast lint --without beside kubectl get pods -A -o json, on a real apiserver with 500 nodes and 15,000 pods.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import pRetry from 'p-retry';
import { microTime, StandInKubelets } from '../test/fixtures/stand-in-kubelets.ts';
import { ZONE_LABEL } from '../harness/domain/zones.ts';
import { PROGRAMS } from '../test/night/remedies/programs.ts';
import { runProgram } from '../test/support/program.ts';
import { FOLDER } from '../test/night/watch/cluster.ts';
import { startControlPlane } from '../test/night/workloads/control-plane.ts';

const [NODES, DEPLOYMENTS, REPLICAS] = [500, 3_000, 5];
const [MAX_RATIO, MAX_MB] = [2, 500];
const RUNS = 3;
/** etcd's limit for a transaction. */
const BATCH = 128;
const HOSTNAME = 'kubernetes.io/hostname';

type Stored = readonly [key: string, object: object];

const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
const meta = (name: string, more: object = {}): object => ({
  name,
  uid: randomUUID(),
  creationTimestamp: new Date().toISOString(),
  ...more,
});

function node(index: number): readonly Stored[] {
  const name = `node-${index}`;
  const size = { cpu: '16', memory: '64Gi', pods: '110' };
  const labels = { [HOSTNAME]: name, [ZONE_LABEL]: `zone-${index % 3}` };
  const lease = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: microTime() };
  return [
    [
      `minions/${name}`,
      {
        apiVersion: 'v1',
        kind: 'Node',
        metadata: meta(name, { labels }),
        status: { ...ready, capacity: size, allocatable: size },
      },
    ],
    [
      `leases/kube-node-lease/${name}`,
      {
        apiVersion: 'coordination.k8s.io/v1',
        kind: 'Lease',
        metadata: meta(name, { namespace: 'kube-node-lease' }),
        spec: lease,
      },
    ],
  ];
}

/** Every second one has an anti-affinity, and every fifth a spread constraint. */
function deployment(index: number): readonly Stored[] {
  const [app, namespace] = [`app-${index}`, `team-${index % 50}`];
  const [labels, labelSelector] = [{ app, 'pod-template-hash': 'abc' }, { matchLabels: { app } }];
  const env = Array.from({ length: 12 }, (_, number) => ({ name: `SETTING_${number}`, value: randomUUID() }));
  const apart = {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector, topologyKey: HOSTNAME }],
    },
  };
  const spread = [{ labelSelector, topologyKey: ZONE_LABEL, maxSkew: 2, whenUnsatisfiable: 'DoNotSchedule' }];
  const spec = {
    containers: [
      {
        name: 'main',
        image: `registry.example/${app}:1`,
        env,
        resources: { requests: { cpu: '250m', memory: '512Mi' } },
      },
    ],
    ...(index % 2 === 0 && { affinity: apart }),
    ...(index % 5 === 0 && { topologySpreadConstraints: spread }),
  };
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `${app}-abc`, uid: randomUUID(), controller: true },
  ];
  const pods = Array.from({ length: REPLICAS }, (_, replica): Stored => {
    const name = `${app}-abc-${replica}`;
    const nodeName = `node-${(index * REPLICAS + replica) % NODES}`;
    const metadata = meta(name, { namespace, labels, ownerReferences });
    return [
      `pods/${namespace}/${name}`,
      {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata,
        spec: { ...spec, nodeName },
        status: { ...ready, phase: 'Running' },
      },
    ];
  });
  const own = { replicas: REPLICAS, selector: labelSelector, template: { metadata: { labels }, spec } };
  return [
    [
      `deployments/${namespace}/${app}`,
      { apiVersion: 'apps/v1', kind: 'Deployment', metadata: meta(app, { namespace }), spec: own },
    ],
    ...pods,
  ];
}

/** Straight into etcd, because the API would take minutes. */
async function fill(): Promise<void> {
  const all = [
    ...Array.from({ length: NODES }, (_, index) => node(index)),
    ...Array.from({ length: DEPLOYMENTS }, (_, index) => deployment(index)),
  ].flat();
  for (let first = 0; first < all.length; first += BATCH) {
    const success = all.slice(first, first + BATCH).map(([key, object]) => ({
      requestPut: { key: btoa(`/registry/${key}`), value: btoa(JSON.stringify(object)) },
    }));
    // etcd may still be starting.
    const put = (): Promise<Response> =>
      fetch('http://127.0.0.1:2379/v3/kv/txn', { method: 'POST', body: JSON.stringify({ success }) });
    const response = await pRetry(put, { retries: 5 });
    if (!response.ok) throw new Error(await response.text());
  }
}

interface Cost {
  readonly seconds: number;
  readonly megabytes: number;
  readonly firstLine: string;
}

async function costOf(argv: readonly string[], keepsOutput: boolean): Promise<Cost> {
  const usage = `${FOLDER}/usage`;
  const child = spawn('/usr/bin/time', ['--quiet', '--format=%e %M', `--output=${usage}`, ...argv], {
    stdio: ['ignore', keepsOutput ? 'pipe' : 'ignore', 'inherit'],
  });
  const [output, [exitCode]] = await Promise.all([
    child.stdout ? text(child.stdout) : '',
    once(child, 'close') as Promise<[number]>,
  ]);
  if (exitCode !== 0) throw new Error(`${argv.join(' ')} ended with ${exitCode}:\n${output}`);
  const [seconds = NaN, kibibytes = NaN] = readFileSync(usage, 'utf8').split(' ').map(Number);
  return { seconds, megabytes: (kibibytes * 1024) / 1e6, firstLine: output.split('\n', 1)[0] ?? '' };
}

await runProgram(async () => {
  const { api, kubeconfig, stop } = await startControlPlane(fill);
  const kubelets = new StandInKubelets(api);
  for (let index = 0; index < NODES; index += 1) kubelets.alive.add(`node-${index}`);
  kubelets.renewEvery(10_000);
  try {
    const lint = (without: string): Promise<Cost> =>
      costOf(
        [process.execPath, 'bin/holdfast.mjs', 'lint', '--kubeconfig', kubeconfig, '--without', without],
        true,
      );
    // The first start compiles holdfast, and fills the caches of the apiserver.
    await lint('node-0');
    const sums = { kubectl: 0, 'node-7': 0, 'zone:zone-1': 0 };
    let megabytes = 0;
    for (let run = 0; run < RUNS; run += 1) {
      sums.kubectl += (
        await costOf(
          [
            `${PROGRAMS}/kubectl`,
            '--kubeconfig',
            kubeconfig,
            `--cache-dir=${FOLDER}/cache`,
            'get',
            'pods',
            '-A',
            '-o',
            'json',
          ],
          false,
        )
      ).seconds;
      for (const without of ['node-7', 'zone:zone-1'] as const) {
        const cost = await lint(without);
        console.log(
          `--without ${without}: ${cost.seconds} s, ${cost.megabytes.toFixed(0)} MB: ${cost.firstLine}`,
        );
        sums[without] += cost.seconds;
        megabytes = Math.max(megabytes, cost.megabytes);
      }
    }
    const ratios = [sums['node-7'], sums['zone:zone-1']].map((seconds) => seconds / sums.kubectl);
    const [ofNode, ofZone] = ratios.map((ratio) => ratio.toFixed(2));
    console.log(
      `kubectl: ${(sums.kubectl / RUNS).toFixed(1)} s. A node takes ${ofNode} and a zone ${ofZone} times as long (at most ${MAX_RATIO}), with ${megabytes.toFixed(0)} MB (under ${MAX_MB})`,
    );
    return Math.max(...ratios) <= MAX_RATIO && megabytes < MAX_MB ? 0 : 1;
  } finally {
    await kubelets.stop().finally(stop);
  }
});
