import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { FOUND, STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { parseLogLine, readProgramLogs } from './program-logs.ts';

const AT = '2026-12-24T04:09:54.835578472Z';
const EPOCH_MS = Date.parse(AT);

test.each([
  [
    `${EPOCH_MS / 1000} cp-a kubelet[713]: E1224 04:09:54.835429     713 kubelet.go:3] "No node"`,
    'E kubelet.go:3] "No node"',
  ],
  [`${EPOCH_MS / 1000} cp-a systemd[1]: Stopped Etcd Server.`, 'systemd: Stopped Etcd Server.'],
  [
    `${AT} stderr F 2020-12-24 04:09:54.835429 W | etcdserver: read timed out`,
    'W | etcdserver: read timed out',
  ],
  [
    `2026-12-24T05:09:54.835578472+01:00 stderr F time="${AT}" level=error msg="no lease"`,
    'level=error msg="no lease"',
  ],
  [
    JSON.stringify({
      log: `{"level":"warn","ts":"${AT}","msg":"\u001B[31mslow"}\n`,
      stream: 'stderr',
      time: AT,
    }),
    '{"level":"warn","msg":"slow"}',
  ],
])('%s', (line, text) => {
  expect(parseLogLine(line)).toEqual({ epochMs: EPOCH_MS, text });
});

test.each(['', '-- No entries --', '    second line of a message', '{"log":"cut o'])(
  'not a line: "%s"',
  (line) => {
    expect(parseLogLine(line)).toBeUndefined();
  },
);

/** By the clock of a host in India, as the CRI writes it. */
function local(agoS: number): string {
  const stamp = new Date(Date.now() - agoS * 1000 + 5.5 * 3_600_000).toISOString();
  return stamp.replace('Z', '456789+05:30');
}

function docker(agoS: number, text: string): string {
  const time = new Date(Date.now() - agoS * 1000).toISOString();
  return JSON.stringify({ log: `${text} {"time":"now"}\n`, stream: 'stderr', time });
}

/** Knows only the options of systemd 219. */
const JOURNALCTL = `unit= since=
for word in "$@"; do case $word in
  --quiet | --no-pager | --output=short-unix | --until=@*) ;;
  --unit=*) unit=\${word#*=} ;;
  --since=@*) since=\${word#*@} ;;
  *) echo "journalctl: unrecognized option '$word'" >&2; exit 1 ;;
esac; done
if [ "$unit" = k0scontroller ]; then
  while read -r line; do echo "$since.5 cp-a k0s[7]: time=\\"2026-12-24 17:00:00\\" level=info $line"; done <<'LINES'
msg="E1224 17:00:00.123456      31 leaderelection.go:429] \\"Failed to renew\\"" component=kube-scheduler stream=stderr
msg="{\\"level\\":\\"warn\\"}" component=etcd stream=stderr
msg=respawning component=etcd
msg="Starting to supervise" component=kube-apiserver
msg="no component"
LINES
elif [ -n "$unit" ]; then echo "$since.5 cp-a $unit[7]: $unit failed"; else echo "1000.5 cp-a kernel: boot"; fi`;

/** @param logs links in /var/log/containers, or '' for none → files in /var/log → lines */
function hostWith(logs: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>): FakeHost {
  const { folder, program } = workbench();
  program('journalctl', JOURNALCTL);
  mkdirSync(join(folder, 'containers'));
  for (const [link, files] of Object.entries(logs)) {
    const [first = ''] = Object.keys(files);
    for (const [file, lines] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), lines.map((line) => `${line}\n`).join(''));
    }
    if (link !== '') symlinkSync(join(folder, first), join(folder, 'containers', link));
  }
  return new FakeHost('cp-a').when('nice sh -c', ({ argv: [nice = '', ...words] }) => {
    const own = words.map((word) => word.replaceAll('/var/log', folder).replace('klog "', `klog "${folder}`));
    const env = { PATH: `${folder}:/usr/bin:/bin`, TZ: 'IST-5:30' };
    return { stdout: spawnSync(nice, own, { env, encoding: 'utf8' }).stdout };
  });
}

const TOPOLOGY: DescribedTopology = {
  ...STACKED,
  cluster: {
    ...FOUND,
    components: [
      { host: 'cp-a', program: 'kubelet', supervisor: 'systemd', unit: 'kubelet' },
      { host: 'cp-a', program: 'kube-apiserver', supervisor: 'static-pod', pod: 'kube-apiserver-cp-a' },
      { host: 'cp-a', program: 'etcd', supervisor: 'static-pod', pod: 'etcd-cp-a' },
      { host: 'cp-a', program: 'kube-vip', supervisor: 'static-pod', pod: 'kube-vip-cp-a' },
      { host: 'cp-b', program: 'containerd', supervisor: 'systemd', unit: 'containerd' },
    ],
  },
};

test('the logs of units and of all containers are read, as far as they are from the period', async () => {
  const writtenMs = Date.now();
  const host = hostWith({
    'kube-apiserver-cp-a_kube-system_kube-apiserver-0d1e.log': {
      '0.log': [`${local(60)} stderr F died`],
      '0.log.20261224-040954': [80, 70, 61].map((agoS) => `${local(agoS)} stderr F rotated ${agoS}`),
      '0.log.20261224-040000.gz': [`${local(90)} stderr F compressed`],
    },
    'kube-apiserver-cp-a_kube-system_kube-apiserver-7c2a.log': {
      '1.log': [50, 40, 30, 5].map((agoS) => `${local(agoS)} stdout F second container ${agoS}`),
    },
    'kube-proxy-x7k2p_kube-system_kube-proxy-31f0.log': { 'proxy.log': [`${local(50)} stderr F proxy`] },
    'etcd-cp-a_kube-system_etcd-99aa.log': {
      'etcd-json.log': [900, 800, 700, 60, 1].map((agoS) => docker(agoS, `etcd ${agoS}`)),
    },
  });
  const { lines, begins, missing } = await readProgramLogs(host, TOPOLOGY, { from: 100, to: 20 });
  const textsOf = (program: string): string[] =>
    lines.filter((line) => line.program === program).map(({ text }) => text);
  expect(textsOf('kubelet')).toEqual(['kubelet failed']);
  expect(textsOf('kube-proxy')).toEqual(['proxy']);
  expect(textsOf('kube-apiserver').toSorted()).toEqual([
    'died',
    ...[61, 70, 80].map((agoS) => `rotated ${agoS}`),
    ...[30, 40, 50].map((agoS) => `second container ${agoS}`),
  ]);
  // The first two lines show how far back the log goes.
  expect(textsOf('etcd')).toEqual([900, 800, 60].map((agoS) => `etcd ${agoS} {"time":"now"}`));
  const agoS = [...begins].map(([log, epochMs]) => [log, Math.round((writtenMs - epochMs) / 10_000) * 10]);
  expect(agoS.slice(1)).toEqual([
    ['kube-apiserver', 80],
    ['etcd', 900],
    ['kube-proxy', 50],
  ]);
  expect(begins.get('system journal')).toBe(1_000_500);
  expect(missing).toEqual([{ log: 'kube-vip', reason: 'its containers have no log files' }]);
});

test('a log is read once, with or without a link to it, and an empty one is not missing', async () => {
  const host = hostWith({
    '': { 'pods/kube-system_etcd-cp-a_31f0/etcd/0.log': [`${local(50)} stderr F without a link`] },
    'kube-apiserver-cp-a_kube-system_kube-apiserver-7c2a.log': {
      'pods/kube-system_kube-apiserver-cp-a_99aa/kube-apiserver/0.log': [`${local(50)} stderr F linked`],
    },
    'kube-vip-cp-a_kube-system_kube-vip-0d1e.log': { 'rotated.log': [] },
  });
  const { lines, missing } = await readProgramLogs(host, TOPOLOGY, { from: 100, to: 20 });
  expect(lines.map(({ text }) => text).filter((text) => text.includes('link'))).toEqual([
    'linked',
    'without a link',
  ]);
  expect(missing).toEqual([]);
});

test('the kubelet of RKE2 logs to a file, with the local time and without a year', async () => {
  const line = (agoS: number, text: string): string => {
    const local = new Date(Date.now() - 1000 * agoS + 5.5 * 3_600_000).toISOString();
    return `E${local.slice(5, 7)}${local.slice(8, 10)} ${local.slice(11, 23)}000     31 kubelet.go:1] ${text}`;
  };
  const file = [
    line(900, 'first'),
    line(800, 'second'),
    line(700, 'early'),
    line(50, 'wanted'),
    line(2, 'late'),
  ];
  const components = [
    { host: 'cp-a', program: 'kubelet', supervisor: 'parent', unit: 'rke2-server' },
  ] as const;
  const topology = { ...STACKED, cluster: { ...FOUND, distribution: 'RKE2' as const, components } };
  const host = hostWith({ '': { 'var/lib/rancher/rke2/agent/logs/kubelet.log': file } });
  const { lines } = await readProgramLogs(host, topology, { from: 100, to: 20 });
  const found = lines.filter(({ program }) => program === 'kubelet');
  expect(found.map(({ text }) => text.replace('E kubelet.go:1] ', ''))).toEqual([
    'first',
    'second',
    'wanted',
  ]);
  expect(Date.now() - (found.at(-1)?.epochMs ?? 0)).toBeLessThan(70_000);
});

test('children of k0s are told apart in the log of their parent', async () => {
  const components = (['etcd', 'kube-scheduler', 'kube-controller-manager'] as const).map((program) => {
    return { host: 'cp-a', program, supervisor: 'parent', unit: 'k0scontroller' } as const;
  });
  const topology = { ...STACKED, cluster: { ...FOUND, components } };
  const { lines } = await readProgramLogs(hostWith({}), topology, { from: 100, to: 20 });
  const found = lines.flatMap(({ program, text }) => (program === 'haproxy' ? [] : [`${program}: ${text}`]));
  expect(found).toEqual([
    'etcd: {"level":"warn"}',
    'etcd: respawning',
    'kube-scheduler: E leaderelection.go:429] "Failed to renew"',
  ]);
});
