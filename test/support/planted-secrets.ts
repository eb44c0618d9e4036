// Copies a cluster in memory that has one more text in one of its files, and looks for a secret in the copy and in its notes.
import { parse } from 'yaml';
import { copyCluster } from '../../harness/lab/copy/copy-cluster.ts';
import { clusterToCopy, hostToCopy, sourceOf } from './cluster-to-copy.ts';

/** The path of each file, and its content around the planted text. */
const FILES = {
  keepalived: ['/etc/keepalived/more.conf', '§\nglobal_defs {\n startup_script /opt/notify.sh\n}\n'],
  haproxy: ['/etc/haproxy/haproxy.cfg', 'listen api\n bind :8443\n §\n'],
  nginx: ['/etc/nginx/nginx.conf', 'http {\n §\n}\n'],
  check: ['/etc/keepalived/check.sh', '#!/bin/sh\n. /etc/keepalived/settings\n§\n'],
  sourced: ['/etc/keepalived/settings', '§\n'],
  notify: ['/opt/notify.sh', '#!/bin/bash\n§\n'],
  unit: ['/etc/systemd/system/haproxy.service', '[Service]\n§\n'],
  environment: ['/etc/default/keepalived', '§\n'],
  pod: [
    '/etc/kubernetes/manifests/kube-vip.yaml',
    'metadata: { name: kube-vip }\nspec:\n containers:\n - image: kube-vip\n   §\n',
  ],
} as const;

export type Place = keyof typeof FILES | 'kubeadm';

interface Leaks {
  /** The lines that have a piece of the secret, and that the notes list for review and for nothing else. */
  readonly named: readonly string[];
  readonly unnamed: readonly string[];
}

export async function copyWithPlanting(
  place: Place,
  text: string,
  pieces: readonly string[],
): Promise<Leaks> {
  const host = hostToCopy('cp-1', 11, ['master', 'etcd']);
  for (const [name, [path, content]] of Object.entries(FILES))
    host.files[path] = content.split('§').join(name === place ? text : '');
  host.files['/etc/keepalived/keepalived.conf'] += 'include more.conf\n';
  const unit = { isActive: true, isEnabled: true, restart: 'no', path: FILES.unit[0], dropIns: [] };
  host.facts = {
    ...host.facts,
    units: { ...host.facts.units, haproxy: unit },
    commandLines: { keepalived: ['keepalived'], haproxy: ['haproxy'], nginx: ['nginx'] },
  };
  const kubeadm = place === 'kubeadm' ? (parse(text) as object) : {};
  const { files, notes } = await copyCluster(sourceOf({ ...clusterToCopy(), hosts: [host], kubeadm }));
  const review = notes.slice(0, notes.indexOf('Not copied:'));
  const lists = (among: readonly string[], path: string, line: number): boolean =>
    among.some(
      (note) =>
        /([^ ]+):([\d,]+)/.exec(note)?.[1] === path &&
        /:([\d,]+)/.exec(note)?.[1]?.split(',').includes(String(line)),
    );
  const leaks = { named: [] as string[], unnamed: [] as string[] };
  const placeholders = notes.filter((note) => note.includes('has placeholders'));
  for (const file of [...files, { path: 'the notes', text: notes.join('\n') }]) {
    const path = file.path.replace(/^files\/[^/]+/, '');
    for (const [index, line] of file.text.split('\n').entries()) {
      if (!pieces.some((piece) => line.includes(piece))) continue;
      const isNamed = lists(review, path, index + 1) && !lists(placeholders, path, index + 1);
      leaks[isNamed ? 'named' : 'unnamed'].push(`${path}:${index + 1}: ${line}`);
    }
  }
  return leaks;
}
