// Folders as people bring them (test/fixtures/user-files/folders). The right answers are model-labelled.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { lint } from '../../../../harness/advise/lint-files.ts';
import { predict } from '../../../../harness/advise/predict.ts';
import { loadDesigns } from '../../../../harness/advise/designs.ts';
import { ROOT } from '../../../support/manual.ts';

const folder = (name: string): string => join(ROOT, 'test/fixtures/user-files/folders', name);

test.each([
  ['kube-vip-daemonset', 'note etcd-on-masters', 'weakness kube-vip-keeps-lease'],
  ['checks-get-401', 'note etcd-on-masters', 'mistake balancer-check-refused'],
  ['one-server', 'note etcd-on-masters', 'weakness balancer-one-server'],
  ['monitor-uri'],
  ['port-taken', 'note etcd-on-masters', 'mistake balancer-port-taken'],
  ['no-listener', 'mistake check-finds-no-listener'],
  ['kube-vip-port', 'mistake kube-vip-wrong-port'],
  ['always-pulls', 'note kube-vip-needs-registry'],
  ['few-connections', 'note balancer-few-connections'],
  ['supervisor-port'],
  ['directors-loop', 'weakness directors-loop'],
  ['unknown-scheduler', 'mistake setting-ignored'],
  ['slow-adverts', 'note adverts-slow'],
  ['template-beside', 'mistake check-ignores-errors'],
  ['one-address-thrice', 'mistake balancer-same-server'],
  ['only-holder-checked', 'weakness check-only-on-holder'],
  ['any-answer-passes', 'mistake check-ignores-errors'],
  ['check-stops-keepalived', 'note check-proves-little', 'note check-stops-keepalived'],
  ['nginx', 'weakness balancer-cuts-idle'],
  ['keepalived-and-nginx', 'weakness no-check'],
  ['kubeadm-one-address', 'mistake apiserver-address'],
  ['rke2-advertises-vip', 'mistake apiserver-address'],
  ['k3s-servers-differ', 'mistake settings-differ'],
  ['talos-endpoint', 'weakness pinned-to-one-apiserver'],
  ['here-document', 'weakness balancer-one-server'],
  ['etcd-flags', 'weakness etcd-tolerates-nothing'],
  ['folder', 'weakness no-check'],
])('lint of %s', (name, ...expected) => {
  const found = lint([folder(name)]).flatMap(({ findings }) =>
    findings.map(({ severity, id }) => `${severity} ${id}`),
  );
  expect(found).toEqual(expected);
});

test('a backend for the supervisor of RKE2 is listed as not checked', () => {
  expect(lint([folder('supervisor-port')]).flatMap(({ notChecked }) => notChecked)).toContainEqual(
    expect.stringContaining('port 9345'),
  );
});

test.each([
  ['kube-vip-daemonset', 'kill-apiserver-on-vip-holder'],
  ['one-server', 'kill-apiserver'],
])('predict promises %s no recovery from %s, which lint denies', async (name, wanted) => {
  const [{ scenarios = [] } = {}] = await Promise.all(
    loadDesigns([folder(name)]).map((design) => predict(design)),
  );
  expect(scenarios.find(({ scenario }) => scenario === wanted)?.outages['api']).toMatch(
    /until healed|may fail/,
  );
});

test('predict refuses a balancer without a server that passes its check', () => {
  expect(() => loadDesigns([folder('checks-get-401')])).toThrow('have no credentials');
});

test('predict says which hosts it assumes', () => {
  const notes: string[] = [];
  loadDesigns([folder('kube-vip-alone')], (text) => notes.push(text));
  expect(notes).toEqual([expect.stringContaining('etcd on two workers')]);
});
