import { expect, it } from 'vitest';
import { foundWithRoles } from '../../../test/fixtures/runs/found-topology.ts';
import { predict, predictChanges } from '../../advise/predict.ts';
import { designOfTopology } from '../../advise/designs.ts';
import { renderChangePredictions, renderPredictions } from './predict.ts';

it('the prediction shows what a third etcd member improves', async () => {
  const predictions = await Promise.all(
    ['reference', 'three-etcd'].map((name) => predict(designOfTopology(name))),
  );
  const text = renderPredictions(predictions);
  expect(text).toMatch(/^scenario +reference +three-etcd$/m);
  expect(text).toMatch(/^etcd-member-down +until healed +4\.00 s$/m);
  expect(text).toMatch(/^power-off-vip-holder +3\.88 s +3\.88 s$/m);
  expect(renderPredictions(predictions.slice(0, 1))).toMatch(
    /^stop-keepalived-on-vip-holder +879 ms +879 ms +none +none +45\.0 s$/m,
  );
});

it('a VIP of kube-vip moves when its lease has expired', async () => {
  const design = designOfTopology('kube-vip');
  const text = renderPredictions([await predict(design)]);
  // 15 s, two looks of up to 4.4 s, and 1 s.
  expect(text).toMatch(/^power-off-vip-holder +24\.8 s +24\.8 s/m);
  expect(text).toMatch(/^hang-kube-vip-on-vip-holder /m);
  expect(text).not.toMatch(/keepalived|vrrp|join-node-while-vip-moves/);
  const changes = renderChangePredictions(await predictChanges(design));
  expect(changes).toContain('--change vip.leaseDuration=18s,vip.renewDeadline=8s,vip.retryPeriod=1s\n');
  expect(changes).toMatch(/^ {2}power-off-vip-holder +24\.8 s, then 23\.4 s$/m);
});

it('shows what single changes would improve, under the names that --change takes', async () => {
  const predictions = await predictChanges(designOfTopology('reference'));
  expect(predictions.map(({ cluster }) => cluster)).toEqual([
    'reference',
    'etcd.members=3',
    'keepalived.advertInterval=300ms',
    'keepalived.check.interval=1s',
  ]);
  const text = renderChangePredictions(predictions);
  expect(text).toMatch(/^--change etcd\.members=3$[^-]*^ {2}etcd-member-down +until healed, then 4\.00 s$/m);
  expect(text).toMatch(
    /^--change keepalived\.advertInterval=300ms\n(?: .*\n)* {2}power-off-vip-holder +3\.88 s, then 1\.\d+ s$/m,
  );
  expect(text.match(/etcd-member-down/g)).toHaveLength(1);
  const [now = { cluster: '', scenarios: [] }] = predictions;
  expect(renderChangePredictions([now])).toMatch(/^No known change/);
  const changed = await predictChanges(designOfTopology('three-etcd'));
  expect(changed.map(({ cluster }) => cluster)).not.toContain('etcd.members=4');
});

it.each([
  ['master master master node', 'cut-vip-holder-from-etcd'],
  ['master+etcd master master node', 'cut-vip-holder-from-etcd'],
  ['master+etcd', 'partition-masters'],
  ['master+etcd', 'replace-control-plane-node'],
  ['master+etcd', 'every-master-takes-over'],
])('a cluster of "%s" lacks the hosts for %s, and has its other predictions', async (roles, impossible) => {
  const names = (await predict(foundWithRoles(roles))).scenarios.map(({ scenario }) => scenario);
  expect(names).toContain('power-off-vip-holder');
  expect(names).not.toContain(impossible);
});

it('proposes three etcd members instead of one, and none if the present ones are unknown', async () => {
  const single = renderChangePredictions(await predictChanges(foundWithRoles('master master master etcd')));
  expect(single).toMatch(
    /^--change etcd\.members=3\n(?: .*\n)* {2}etcd-leader-down +until healed, then 4\.00 s$/m,
  );
  const unknown = await predictChanges(foundWithRoles('master master master node'));
  expect(unknown.map(({ cluster }) => cluster).join()).not.toContain('etcd');
});
