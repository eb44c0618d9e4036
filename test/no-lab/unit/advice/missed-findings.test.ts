// Findings that lint must not miss in files, and files that it must not compare.
import { dirname } from 'node:path';
import { describe, expect, test } from 'vitest';
import { lint } from '../../../../harness/advise/lint-files.ts';
import { isLintIncomplete } from '../../../../harness/advise/lint-report.ts';
import { edited, type Files, HAPROXY, K0SCTL, KEEPALIVED, SCRIPT, VIP, written } from './files.ts';

function found(id: string, files: Files, limits: readonly string[] = []): string[] {
  const folder = dirname(written({ 'README.md': '', ...files })[0] ?? '');
  return lint([folder], [], limits)
    .flatMap(({ findings }) => findings)
    .filter((one) => one.id === id)
    .map(({ severity, where }) => `${severity} ${where.replaceAll(`${folder}/`, '')}`);
}

const CURL = '/usr/bin/curl -f -sk -m 1 https://127.0.0.1:6443/readyz';
const checking = (command: string): string => edited(KEEPALIVED, CURL, command);

describe('a check that misses a load balancer that hangs', () => {
  const notes = (files: Files): string[] =>
    found('check-proves-little', { 'haproxy.cfg': HAPROXY, ...files });
  const besideKillall = (command: string): string =>
    `${edited(SCRIPT, 'api', 'lb', CURL, 'killall -0 haproxy')}${edited(checking(command), '    api\n', '    api\n    lb\n')}`;

  test.each([
    '/usr/bin/killall -0 haproxy',
    'pidof nginx',
    'systemctl is-active --quiet haproxy',
    'kill -0 $(cat /run/haproxy.pid)',
    '[ "$(ps -C nginx --no-header | wc -l)" -gt 0 ]',
    'nc -z 127.0.0.1 8443',
  ])('%s is a note', (line) => {
    const files = {
      'keepalived.conf': checking('/etc/keepalived/check.sh'),
      'check.sh': `#!/bin/sh\n${line}\n`,
    };
    expect(notes(files)).toEqual(['note keepalived.conf:1']);
  });

  test('killall is a note also without the file of the balancer, and so is track_process', () => {
    const tracking = edited(
      KEEPALIVED,
      SCRIPT,
      'vrrp_track_process api {\n  process haproxy\n}\n',
      'track_script',
      'track_process',
    );
    for (const conf of [checking('/usr/bin/killall -0 haproxy'), tracking])
      expect(found('check-proves-little', { 'keepalived.conf': conf })).toHaveLength(1);
  });

  test('a second check mends it only with a request to the balancer', () => {
    expect(notes({ 'keepalived.conf': besideKillall(CURL) })).toHaveLength(1);
    expect(notes({ 'keepalived.conf': besideKillall(CURL.replace('6443', '8443')) })).toEqual([]);
  });

  test('its remedy brings no other finding', () => {
    const files = {
      'keepalived.conf': checking('/usr/bin/curl -f -m 1 http://127.0.0.1:8404/alive'),
      'haproxy.cfg': `${HAPROXY}  server cp3 192.0.2.13:6443\nfrontend own\n  mode http\n  bind 127.0.0.1:8404\n  monitor-uri /alive\n`,
    };
    expect(lint(written(files)).flatMap(({ findings }) => findings)).toEqual([]);
  });

  test("the name of a script does not excuse a check of the apiserver's process", () => {
    const conf = checking('pgrep kube-apiserver').replaceAll(/\bapi\b/g, 'chk_haproxy');
    expect(notes({ 'keepalived.conf': conf })).toEqual(['weakness keepalived.conf:1']);
  });
});

describe("etcd's election timeout", () => {
  const hosts = [1, 2, 3].map((n) => `{ name: cp-${n}, address: 10.9.0.1${n}, roles: [master, etcd] }`);
  const lab = `vip: 10.9.0.10\nhosts: [${hosts.join()}, { name: w, address: 10.9.0.21, roles: [node] }]\n`;
  const kubeadm = (ms: number): string =>
    `apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\netcd: { local: { extraArgs: [{ name: election-timeout, value: "${ms}" }] } }\n`;

  test.each<[string, Files]>([
    ['etcd', { 'lab.yaml': `${lab}etcd: { electionTimeoutMs: 50000 }\n` }],
    ['kubeadm.yaml', { 'kubeadm.yaml': kubeadm(50_000) }],
    ['config.yaml', { 'config.yaml': 'cluster-init: true\netcd-arg: [election-timeout=50000]\n' }],
    [
      'k0sctl.yaml',
      { 'k0sctl.yaml': edited(K0SCTL, 'type: etcd', 'etcd: { extraArgs: { election-timeout: "50000" } }') },
    ],
  ])('of 50 s is a weakness in %s', (where, files) => {
    expect(found('etcd-elects-slowly', files)).toEqual([`weakness ${where}`]);
  });

  test.each([
    [5000, [], []],
    [10_000, [], ['note kubeadm.yaml']],
    [10_000, ['api-access outage 15s'], ['weakness kubeadm.yaml']],
  ])('of %i ms with the limits %j gives %j', (ms, limits, expected) => {
    expect(found('etcd-elects-slowly', { 'kubeadm.yaml': kubeadm(ms) }, limits)).toEqual(expected);
  });
});

describe('keepalived and HAProxy in different folders', () => {
  const ignored = (files: Files): string[] => found('check-ignores-balancer', files);

  test.each([
    ['prod', 'staging', false],
    ['clusters/a', 'clusters/b', false],
    ['cp-1', 'staging', false],
    ['etc/keepalived', 'etc/haproxy', true],
    ['roles/vip/files', 'roles/loadbalancer/files', true],
    ['cp-1/etc/keepalived', 'common/etc/haproxy', true],
    ['prod', 'prod', true],
  ])('%s and %s are compared: %s', (one, other, isCompared) => {
    const files = { [`${one}/keepalived.conf`]: KEEPALIVED, [`${other}/haproxy.cfg`]: HAPROXY };
    expect(ignored(files)).toHaveLength(Number(isCompared));
  });

  test('a balancer that binds the VIP belongs to its keepalived, in any folder', () => {
    const bound = edited(HAPROXY, ':8443', `${VIP}:8443`);
    expect(ignored({ 'one/keepalived.conf': KEEPALIVED, 'two/haproxy.cfg': bound })).toHaveLength(1);
  });

  test.each([
    ['cp-1', 'cp-2'],
    ['prod', 'staging'],
  ])('the check in %s does not count for the balancer in %s', (one, other) => {
    const files = {
      [`${one}/keepalived.conf`]: edited(KEEPALIVED, ':6443', ':8443'),
      [`${one}/haproxy.cfg`]: HAPROXY,
      [`${other}/keepalived.conf`]: KEEPALIVED,
      [`${other}/haproxy.cfg`]: HAPROXY,
    };
    expect(ignored(files)).toEqual([`weakness ${other}/haproxy.cfg`]);
  });
});

test('a report in which nothing was checked is incomplete, also if only rights are missing', () => {
  const report = { subject: 'prod', findings: [], notChecked: [], needsAccess: ['list pods'], hosts: [] };
  expect(isLintIncomplete([{ ...report, checked: [] }])).toBe(true);
  expect(isLintIncomplete([{ ...report, checked: ['3 nodes'] }])).toBe(false);
});
