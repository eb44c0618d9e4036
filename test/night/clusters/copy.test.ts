// Copies the test cluster "balanced" with holdfast init --cluster, and compares the cluster with its copy. Both have the same addresses, so the
// tests depend on their order.
import { readdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Provider, Testbed } from '../../../harness/hosts/provider.ts';
import { type RunResultFile, runResultSchema } from '../../../harness/judge/result/result.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { readRun } from '../../../harness/record/journal.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { SUITES } from '../../../scenarios/suites.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { stateOf } from '../../support/clusters/out-of-band.ts';

const SCENARIOS = ['hang-apiserver', 'power-off-master'];
const MASTERS = ['cp-a', 'cp-b', 'cp-c'];

/** The first is the VRRP password of the test cluster. */
const SECRETS = ['77cp', 'stats-hunter', 'list-hunter', 'bearer-hunter', 'unit-hunter', 'kms-hunter'];

/** The defect: HAProxy only opens a connection to check an apiserver, so it does not notice one that hangs. */
const PLANT_ON_MASTERS = String.raw`sed -i '/httpchk\|http-check\|check-ssl/d' /etc/haproxy/haproxy.cfg
cat >> /etc/haproxy/haproxy.cfg << END
userlist operators
    user ann insecure-password list-hunter
listen stats
    bind 127.0.0.1:9000
    mode http
    stats uri /stats
    stats auth admin:stats-hunter
END
cat > /usr/local/bin/announce << END
#!/bin/sh
curl -m 1 -u admin:stats-hunter -H 'Authorization: Bearer bearer-hunter' http://127.0.0.1:9000/stats
END
chmod 750 /usr/local/bin/announce
sed -i 's|^    advert_int.*|&\n    notify_master /usr/local/bin/announce|' /etc/keepalived/keepalived.conf
mkdir -p /etc/systemd/system/keepalived.service.d
printf '[Service]\nEnvironment=ALERT_TOKEN=unit-hunter\n' > /etc/systemd/system/keepalived.service.d/alerts.conf
systemctl daemon-reload
systemctl restart haproxy`;

const EDIT_ONE_APISERVER = String.raw`cd /etc/kubernetes
mkdir extra
printf 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: None }]\n' > extra/audit.yaml
printf 'kind: EncryptionConfiguration\nsecret: kms-hunter\n' > extra/encryption.yaml
sed -i -e 's|^    - kube-apiserver$|&\n    - --goaway-chance=0.001\n    - --audit-policy-file=/etc/kubernetes/extra/audit.yaml\n    - --audit-log-path=-\n    - --encryption-provider-config=/etc/kubernetes/extra/encryption.yaml|' \
  -e 's|^    volumeMounts:$|&\n    - { name: extra, mountPath: /etc/kubernetes/extra }|' \
  -e 's|^  volumes:$|&\n  - { name: extra, hostPath: { path: /etc/kubernetes/extra } }|' manifests/kube-apiserver.yaml
systemctl disable --quiet keepalived`;

const folder = keptFolder('copy');

async function holdfast(...words: readonly string[]): Promise<Ended> {
  const ended = await startHoldfast(join(folder, 'state'), ...words).ended;
  const log = `$ holdfast ${words.join(' ')}\n${ended.stderr}${ended.stdout}exit code ${ended.exitCode}\n\n`;
  writeFileSync(join(folder, 'commands.log'), log, { flag: 'a' });
  return ended;
}

async function succeed(...words: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await holdfast(...words);
  expect(exitCode, `${stderr}${stdout}`).toBe(0);
  return stdout;
}

interface Run {
  readonly result: RunResultFile;
  readonly records: readonly ScenarioRecord[];
}

/** Keeps the reports in a folder with this name. */
async function run(name: string, ...words: readonly string[]): Promise<Run> {
  const reports = join(folder, 'reports', name);
  const { exitCode, stderr } = await holdfast('run', ...words, '--reports', reports);
  expect([0, 1, 2], stderr).toContain(exitCode);
  const latest = realpathSync(join(reports, 'latest'));
  return {
    result: runResultSchema.parse(JSON.parse(readFileSync(join(latest, 'result.json'), 'utf8'))),
    records: readRun(join(latest, 'journal.jsonl')).scenarios,
  };
}

function verdictsOf({ result }: Run): readonly string[] {
  return result.scenarios
    .filter(({ superseded }) => !superseded)
    .map(({ name, verdict }) => `${name}: ${verdict}`);
}

function limitsOf(record: ScenarioRecord): readonly object[] {
  return (judgeScenario(record).promises ?? []).map(
    ({ probe, phase, kind, withinMs, longestMs, totalMs }) => ({
      scenario: record.started.scenario,
      ...{ probe, phase, kind, withinMs, longestMs, totalMs },
    }),
  );
}

/** Limits also depend on which hosts led at the time. The same journal is therefore judged with the design of the other cluster. */
function withDesignOf(other: ScenarioRecord, record: ScenarioRecord): ScenarioRecord {
  const { instances = [] } = other.events.find((event) => event.type === 'vrrp.configured') ?? {};
  return {
    ...record,
    run: { ...record.run, topology: { ...other.run.topology, observer: record.run.topology.observer } },
    events: record.events.map((event) =>
      event.type === 'vrrp.configured' ? { ...event, instances } : event,
    ),
  };
}

async function predictionOf(cluster: string): Promise<unknown> {
  const [{ scenarios }] = JSON.parse(await succeed('predict', '--cluster', cluster, '--json')) as [
    { readonly scenarios: readonly { readonly scenario: string }[] },
  ];
  const compared = scenarios.filter(({ scenario }) => SUITES['any-endpoint']?.includes(scenario));
  expect(compared).toHaveLength(10);
  return compared;
}

describe('the test cluster and its copy', () => {
  const runId = newRunId(new Date());
  const [plain, defective] = [join(folder, 'plain'), join(folder, 'defective')];
  let provider: Provider;
  let lab: Testbed;
  let original: Run;
  let predicted: unknown;

  beforeAll(async () => {
    provider = await providerDefinition('containers').open(await testImages());
    const cluster = await makeForeignCluster({
      provider,
      runId,
      folder,
      progress: silentProgress,
      variant: 'balanced',
    });
    lab = cluster.lab;
    await succeed('attach', cluster.inventory);
  });
  afterAll(async () => {
    for (const { runId: id, topology } of await provider.list())
      if (id === runId || topology.userFiles?.folder.startsWith(folder)) await provider.destroy(id);
  });

  test('copying changes nothing on the cluster', async () => {
    const before = await stateOf(lab);
    expect(await succeed('init', '--cluster', 'foreign', plain)).not.toContain('Edit the copy');
    expect(await stateOf(lab)).toEqual(before);
    expect((await holdfast('init', '--cluster', 'foreign', plain)).exitCode).toBe(3);
  });

  test('the cluster is measured', async () => {
    predicted = await predictionOf('foreign');
    original = await run('original', ...SCENARIOS, '--cluster', 'foreign', '--yes-break', 'foreign');
    expect(verdictsOf(original).filter((one) => /: (pass|fail)$/.test(one))).toHaveLength(SCENARIOS.length);
  });

  test('no secret is copied', async () => {
    const plant = (host: string, stdin: string): Promise<unknown> =>
      lab.host(host).run(['sh', '-eus'], { stdin });
    for (const host of MASTERS) await plant(host, PLANT_ON_MASTERS);
    await plant('cp-c', EDIT_ONE_APISERVER);
    const { address } = lab.host('cp-a');
    await plant(
      'worker-1',
      `sed -i 's|server: .*|server: https://${address}:6443|' /etc/kubernetes/kubelet.conf`,
    );
    const printed = await succeed('init', '--cluster', 'foreign', defective);
    expect(printed).toContain('cp-c: --encryption-provider-config of kube-apiserver');
    const paths = readdirSync(defective, { recursive: true, encoding: 'utf8' }).map((one) =>
      join(defective, one),
    );
    const texts = paths.filter((path) => statSync(path).isFile()).map((path) => readFileSync(path, 'utf8'));
    for (const secret of [...SECRETS, '-----BEGIN', 'LS0tLS1CRUdJTi'])
      expect([printed, ...texts].filter((text) => text.includes(secret))).toEqual([]);
    expect(statSync(join(defective, 'files/masters/usr/local/bin/announce')).mode & 0o777).toBe(0o750);
  });

  test('the copy has the same limits and verdicts', async () => {
    await succeed('down', '--cluster', 'foreign');
    await provider.destroy(runId);
    try {
      await succeed('up', '--topology', join(plain, 'lab.yaml'));
      expect.soft(await predictionOf('foreign-copy')).toEqual(predicted);
      const copy = await run('copy', ...SCENARIOS, '--topology', join(plain, 'lab.yaml'));
      expect.soft(verdictsOf(copy)).toEqual(verdictsOf(original));
      for (const record of original.records) {
        const other = copy.records.find(({ started }) => started.scenario === record.started.scenario);
        expect.soft(other && limitsOf(withDesignOf(other, record))).toEqual(limitsOf(record));
      }
      expect(original.records.flatMap(limitsOf).length).toBeGreaterThan(SCENARIOS.length);
    } finally {
      await holdfast('down', '--cluster', 'foreign-copy');
    }
  });

  test('what was changed on the cluster is in the copy, and the defect fails there', async () => {
    await succeed('up', '--topology', join(defective, 'lab.yaml'));
    const on = (host: string, script: string): Promise<string> =>
      succeed('exec', '--cluster', 'foreign-copy', host, '--', 'sh', '-c', `${script} || true`);
    expect
      .soft(await on('cp-c', 'pgrep -a kube-apiserver'))
      .toMatch(/--goaway-chance=0.001 --audit-policy-file=/);
    expect.soft(await on('cp-a', 'pgrep -a kube-apiserver')).not.toContain('goaway');
    expect.soft(await on('cp-c', 'systemctl is-enabled keepalived')).toBe('disabled\n');
    expect.soft(await on('worker-1', 'grep server: /etc/kubernetes/kubelet.conf')).toContain('.11:6443');
    const { result } = await run('defective', 'hang-apiserver', '--topology', join(defective, 'lab.yaml'));
    const scenario = result.scenarios.at(-1);
    expect(scenario?.verdict).toBe('fail');
    expect(scenario?.violations?.flatMap(({ causes = [] }) => causes)).toContain(
      'balancer-keeps-lost-server',
    );
  });
});
