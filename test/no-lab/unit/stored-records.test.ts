// What earlier versions stored opens: records of labs and attached clusters, and the faults that a killed run left behind.
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { parseRun } from '../../fixtures/runs/record-of.ts';
import { predictionToExpectation } from '../../../harness/model/prediction.ts';
import { descriptorFromLabels } from '../../../harness/lab/providers/containers/labels.ts';
import { InventoryProvider } from '../../../harness/lab/providers/inventory/inventory.ts';
import { type TestbedDescriptor, vipCandidateHosts } from '../../../harness/domain/description.ts';
import * as facts from '../../../harness/domain/facts.ts';
import { requireDescribedTopology } from '../../../harness/domain/topology/topology.ts';
import type { JournalEvent } from '../../../harness/record/events.ts';
import { upgradeStoredTestbed } from '../../../harness/record/upgrade.ts';
import { healRecordedFaults, unhealedFaults } from '../../../harness/run/healing/recorded-faults.ts';
import { previewScenario } from '../../../harness/run/scenario-preview.ts';
import {
  requireAttachedCluster,
  findTestbeds,
  isAttached,
  pickCluster,
} from '../../../harness/run/testbeds/find.ts';
import { assumedRolesFromTopology } from '../../../harness/scenario/assumed-roles.ts';
import { builtInScenarioNames } from '../../../harness/scenario/files.ts';
import { clockOriginNow, createRunClock } from '../../../harness/util/clock.ts';
import { expectationsOf } from '../../support/expectations.ts';
import { fakeLab } from '../../support/hosts/fake-lab.ts';

const FIXTURES = fileURLToPath(new URL('../../fixtures', import.meta.url));
/** Has every field that an attached cluster could have in holdfast 0.2. */
const ATTACHED = join(FIXTURES, 'stored/attached-cluster.json');

function eventsOf(recording: string): readonly JournalEvent[] {
  const journal = gunzipSync(readFileSync(join(FIXTURES, `runs/recorded/${recording}.jsonl.gz`)));
  return parseRun(journal.toString()).events;
}

function recordIn(events: readonly JournalEvent[]): TestbedDescriptor {
  const ready = events.find((event) => event.type === 'lab.ready');
  if (!ready) throw new Error('the journal has no lab');
  return ready.descriptor;
}

const SEED = eventsOf('v1.36.2-power-off-vip-holder');
const [INSTANCES = []] = SEED.flatMap((event) => (event.type === 'vrrp.configured' ? [event.instances] : []));

/** As TestbedRecordStore opens it. */
function attachedRecord(): TestbedDescriptor {
  const record = JSON.parse(readFileSync(ATTACHED, 'utf8')) as TestbedDescriptor;
  return upgradeStoredTestbed(record);
}

interface Stored {
  readonly what: string;
  readonly record: TestbedDescriptor;
  /** Where they differ from those of a lab. */
  readonly facts?: object;
  /** How long the API may be away when the first control-plane node is switched off. */
  readonly outageMs: number;
}

const LAB = {
  url: 'https://10.10.102.21:6443',
  runtime: 'containerd',
  unmet: ['kube-vip'],
  noticeMs: undefined,
  asksOwnMemberOnly: false,
  isHealthSecret: false,
};

const STORED: readonly Stored[] = [
  {
    what: 'lab from before guard, dns and garpMasterRefreshS',
    record: recordIn(eventsOf('power-off-vip-holder')),
    outageMs: 3878.90625,
  },
  { what: 'lab from before kubernetesVersion', record: recordIn(SEED), outageMs: 3878.90625 },
  {
    what: 'lab of v1.4.5',
    record: recordIn(eventsOf('v1.4.5-power-off-vip-holder')),
    facts: { runtime: 'docker', unmet: ['kube-vip', 'own build'], isHealthSecret: true },
    outageMs: 3878.90625,
  },
  {
    what: 'cluster with kube-vip',
    record: recordIn(eventsOf('v1.34.3-kube-vip')),
    facts: { url: 'https://10.10.110.100:6443', unmet: ['vrrp', 'own build'], asksOwnMemberOnly: true },
    // With an election of etcd.
    outageMs: 34_800,
  },
  {
    what: 'cluster with keepalived and HAProxy',
    record: attachedRecord(),
    facts: {
      url: 'https://10.10.110.100:8443',
      unmet: ['vip apiserver', 'kube-vip', 'workload', 'own build'],
      noticeMs: 6000,
      asksOwnMemberOnly: true,
      isHealthSecret: true,
    },
    outageMs: 10_000,
  },
];

const NEEDS: readonly facts.ClusterRequirement[] = [
  'vip',
  'vip apiserver',
  'vrrp',
  'kube-vip',
  'workload',
  'own build',
];

describe.each(STORED)('the record of a $what', ({ record, facts: own, outageMs }) => {
  const { provider, topology } = record;
  const masters = vipCandidateHosts(topology).map(({ name }) => name);
  const [first = ''] = masters;

  test('is found on the network of the lab', () => {
    expect(descriptorFromLabels({ 'holdfast.lab': JSON.stringify(record) })).toEqual(record);
  });

  test('gives the facts', () => {
    expect({
      url: facts.endpointUrl(topology),
      runtime: topology.cluster.runtime,
      unmet: NEEDS.filter((need) => facts.missingRequirement(topology, [need]) !== undefined),
      noticeMs: topology.cluster.balancer?.noticeMs,
      asksOwnMemberOnly: facts.usesOnlyLocalEtcdMember(topology, first),
      isHealthSecret: facts.healthNeedsClientCertificate(topology),
    }).toEqual({ ...LAB, ...own });
  });

  test('gives expectations', () => {
    const instances = INSTANCES.map((one, index) => ({ ...one, host: masters[index] ?? '' }));
    const known = facts.hasVrrp(topology) ? instances : [];
    const expected = expectationsOf(topology, known, [{ hostsDown: [first] }], first).map(
      predictionToExpectation,
    );
    expect(expected).toContainEqual(
      expect.objectContaining({ capability: 'api', expected: 'may-fail', withinMs: outageMs }),
    );
    expect(expected).toContainEqual(
      expect.objectContaining({ capability: `apiserver ${first}`, expected: 'must-fail' }),
    );
  });

  test('is enough to preview all scenarios, with the commands that undo their faults', async () => {
    const request = { clusterRecord: record, policy: {}, who: assumedRolesFromTopology(topology), seed: 1 };
    const previews = await Promise.all(builtInScenarioNames().map((name) => previewScenario(name, request)));
    const faults = previews.flatMap((preview) => preview.faults);
    const shown = faults.flatMap((fault) => ('preview' in fault ? fault.preview.hosts : []));
    expect(shown.length, provider).toBeGreaterThan(30);
    for (const { inject, undo } of shown) {
      expect(undo).not.toBe('');
      expect(`${inject}\n${undo}`).not.toMatch(/\b(undefined|NaN)\b|\[object/);
    }
  });
});

test('an attached cluster is found by its name and its run ID', async () => {
  const state = mkdtempSync(join(tmpdir(), 'stored-'));
  onTestFinished(() => rmSync(state, { recursive: true }));
  vi.stubEnv('HOLDFAST_STATE_DIR', state);
  onTestFinished(() => void vi.unstubAllEnvs());
  mkdirSync(join(state, 'inventory'));
  copyFileSync(ATTACHED, join(state, 'inventory/20261224-034805-8981.json'));
  const labs = await findTestbeds(() => undefined, [new InventoryProvider()]);
  for (const name of ['foreign', '20261224-034805-8981']) {
    expect(await isAttached(name)).toBe(true);
    expect((await requireAttachedCluster(name, () => undefined)).topology.cluster?.kubernetesVersion).toBe(
      'v1.33.4',
    );
    expect(pickCluster(labs, name).descriptor.topology.protect).toEqual(['worker-2']);
  }
});

test.each([
  'power-off-vip-holder',
  'v1.34.3-kube-vip',
  'v1.36.2-cut-vip-holder-from-etcd',
  'v1.36.2-drop-vrrp-only',
  'v1.36.2-etcd-member-down',
])('the faults that %s would have left behind are healed', async (recording) => {
  const events = eventsOf(recording);
  const faults = unhealedFaults(events.filter(({ type }) => type !== 'fault.healed'));
  expect(faults).not.toEqual([]);
  const lab = fakeLab(requireDescribedTopology(recordIn(events).topology));
  for (const host of lab.hosts) {
    host.when('', {});
    lab.powerStates.set(host.name, 'off');
  }
  const recorder = { append: () => undefined };
  await healRecordedFaults(lab, faults, recorder, createRunClock(clockOriginNow()));
  for (const { id, kind, target } of faults) {
    const ran = lab.host(target).commands.map(({ argv }) => argv.join(' '));
    // The host has the script from the version that injected the fault.
    if (kind === 'power-off') expect(lab.powerStates.get(target)).toBe('on');
    else expect(ran).toContainEqual(expect.stringContaining(`sh /var/lib/holdfast/undo/${id}.sh`));
  }
});
