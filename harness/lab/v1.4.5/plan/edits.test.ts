// The document's manual edits, applied to files of the original versions.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { applyFileEdit, convertManifestToV14 } from './edits.ts';

const DROP_IN = `[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--kubeconfig=/etc/kubernetes/kubelet.conf --require-kubeconfig=true"
Environment="KUBELET_DNS_ARGS=--cluster-dns=100.64.0.10 --cluster-domain=cluster.local"
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_DNS_ARGS $KUBELET_EXTRA_ARGS
`;
const DOCUMENT_LINE = 'Environment="KUBELET_DNS_ARGS=--cluster-dns=10.0.0.10 --cluster-domain=cluster.local"';

test('kubelet’s DNS line is replaced, or added if it is missing', () => {
  const once = applyFileEdit('cluster-dns', DROP_IN);
  expect(once.split('\n').filter((line) => line.includes('KUBELET_DNS_ARGS='))).toEqual([DOCUMENT_LINE]);
  expect(once.split('\n')).toHaveLength(DROP_IN.split('\n').length);
  expect(applyFileEdit('cluster-dns', once)).toBe(once);
  expect(applyFileEdit('cluster-dns', '[Service]\nExecStart=x\n')).toBe(
    `[Service]\n${DOCUMENT_LINE}\nExecStart=x\n`,
  );
});

test('keepalived’s options match the design document', () => {
  const text = '# Options\nKEEPALIVED_OPTIONS="-D"\n';
  expect(applyFileEdit('keepalived-options', text)).toBe('# Options\nKEEPALIVED_OPTIONS="-D -d -S 0"\n');
  expect(applyFileEdit('keepalived-options', '')).toBe('KEEPALIVED_OPTIONS="-D -d -S 0"\n');
});

/** Completes the file, of which the document only shows the beginning. */
function seedManifest(name: string): string {
  const part = readFileSync(
    new URL(`../../../../test/fixtures/seed/files/${name}.json.part`, import.meta.url),
    'utf8',
  );
  const whole = `${part.replace('     略...\n', '').replace(/],\s*略\.\.\.\s*$/, ']')}}]}}`;
  return JSON.stringify(JSON.parse(whole), undefined, 1);
}

test('the flag for leader election is only added if it is missing', () => {
  for (const name of ['kube-controller-manager', 'kube-scheduler']) {
    const fromDocument = seedManifest(name);
    expect(fromDocument).toContain('"--leader-elect"');
    expect(applyFileEdit('leader-elect', fromDocument)).toBe(fromDocument);
    const without = fromDocument.replace(/ *"--leader-elect",\n/, '');
    expect(without).not.toContain('leader-elect');
    const again = JSON.parse(applyFileEdit('leader-elect', without)) as {
      spec: { containers: { command: string[] }[] };
    };
    expect(again.spec.containers[0]?.command).toContain('--leader-elect');
    expect(
      applyFileEdit('leader-elect', fromDocument.replace('--leader-elect', '--leader-elect=false')),
    ).not.toContain('=false');
  }
  expect(() => applyFileEdit('leader-elect', '{}')).toThrow('expected a pod');
});

const EXPORTED = `apiVersion: extensions/v1beta1
kind: Deployment
metadata:
  creationTimestamp: 2016-12-27T04:24:20Z
  generation: 3
  labels: { component: kube-dns }
  name: kube-dns
  namespace: kube-system
  resourceVersion: "1234"
  selfLink: /apis/extensions/v1beta1/namespaces/kube-system/deployments/kube-dns
  uid: 0a1b
spec:
  replicas: 1
  selector: { matchLabels: { name: kube-dns } }
  strategy: { type: RollingUpdate }
  template:
    metadata: { creationTimestamp: null, labels: { name: kube-dns } }
    spec:
      containers: [{ name: kube-dns, image: kubedns-amd64:1.7 }]
      nodeSelector: { beta.kubernetes.io/arch: amd64 }
status: { replicas: 1 }
`;

test('kube-dns as a Deployment runs on masters only, and server-side fields are removed', () => {
  const once = applyFileEdit('kube-dns-on-masters', EXPORTED);
  const { apiVersion, kind, metadata, spec, status } = parse(once) as Record<string, Record<string, unknown>>;
  expect({ apiVersion, kind, status }).toEqual({
    apiVersion: 'extensions/v1beta1',
    kind: 'Deployment',
    status: undefined,
  });
  expect(metadata).toEqual({ labels: { component: 'kube-dns' }, name: 'kube-dns', namespace: 'kube-system' });
  expect(spec).toMatchObject({
    replicas: 1,
    strategy: { type: 'RollingUpdate' },
    template: {
      metadata: { labels: { name: 'kube-dns' } },
      spec: { nodeSelector: { 'kubeadm.alpha.kubernetes.io/role': 'master' } },
    },
  });
  expect((spec?.['template'] as { spec: { nodeSelector: object } }).spec.nodeSelector).not.toHaveProperty(
    'beta.kubernetes.io/arch',
  );
  expect(applyFileEdit('kube-dns-on-masters', once)).toBe(once);
});

test('kube-dns as a DaemonSet has no fields that are only valid for Deployments', () => {
  const once = applyFileEdit('kube-dns-as-daemonset', EXPORTED);
  const object = parse(once) as { kind: string; apiVersion: string; spec: object };
  expect(object).toMatchObject({ kind: 'DaemonSet', apiVersion: 'extensions/v1beta1' });
  expect(Object.keys(object.spec).toSorted()).toEqual(['selector', 'template']);
  expect(applyFileEdit('kube-dns-as-daemonset', once)).toBe(once);
  expect(() => applyFileEdit('kube-dns-on-masters', once)).toThrow('not kind DaemonSet');
});

test('logapi’s manifest is converted to the old API groups', () => {
  const text = readFileSync(new URL('../../../../fixtures/manifests/logapi.yaml', import.meta.url), 'utf8');
  const objects = parseAllDocuments(convertManifestToV14(text)).map(
    (document) => document.toJS() as { kind: string; apiVersion: string },
  );
  expect(objects.map(({ kind, apiVersion }) => `${kind} ${apiVersion}`)).toEqual([
    'Deployment extensions/v1beta1',
    'Service v1',
  ]);
  expect(JSON.stringify(objects)).not.toContain('tolerations');
  expect(objects[0]).toMatchObject({
    spec: { template: { spec: { nodeSelector: { 'kubeadm.alpha.kubernetes.io/role': 'node' } } } },
  });
});
