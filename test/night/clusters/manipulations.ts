// Manipulations while a scenario runs, which holdfast must notice.
import type { Host } from '../../../harness/hosts/host.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import type { Stage } from '../../../harness/scenario/definition.ts';
import type { Injection } from '../../../harness/scenario/injections.ts';
import type { Manipulation } from './manipulated-scenario.ts';

/** The power switch reports success but does nothing. */
export const deadPowerSwitch: Manipulation = {
  lab: (lab) => ({
    ...bound(lab),
    power: (name) => {
      const original = lab.power(name);
      return {
        on: () => original.on(),
        state: () => original.state(),
        shutDown: () => original.shutDown(),
        freeze: () => original.freeze(),
        thaw: () => original.thaw(),
        off: () => Promise.resolve(),
      };
    },
  }),
  body:
    () =>
    async ({ inject, observe }) => {
      const cut = await inject('powerCut');
      await observe(4_000);
      await cut.heal();
    },
};

/** Stops keepalived on the master that must take over, without recording it, and starts it again at the end. */
export const standbyStopped: Manipulation = {
  body: (original) => async (stage) => {
    const [, standby] = stage.cluster.masters;
    if (!standby) throw new Error('no standby master');
    await standby.run(['systemctl', 'stop', 'keepalived']);
    const injections: Injection[] = [];
    const inject: Stage['inject'] = async (...wanted) => {
      const injection = await stage.inject(...wanted);
      injections.push(injection);
      return injection;
    };
    try {
      await original({ ...stage, inject });
      for (const injection of injections) await injection.heal();
    } finally {
      await standby.run(['systemctl', 'start', 'keepalived']);
    }
  },
};

export const QUOTAS = '/api/v1/namespaces/holdfast/resourcequotas';

/** From the healing on, the quota "no-pods" refuses new pods. It stays. */
export const noPodsAfterwards: Manipulation = {
  body:
    () =>
    async ({ cluster, inject, vipLeaves }) => {
      const cut = await inject('powerCut');
      await vipLeaves(cut.targets, 15_000);
      await cut.heal();
      const quota = { metadata: { name: 'no-pods' }, spec: { hard: { pods: '0' } } };
      await cluster.request('POST', QUOTAS, quota);
      // Its controller may have run on the lost host.
      const status = { ...quota.spec, used: quota.spec.hard };
      await cluster.request('PUT', `${QUOTAS}/no-pods/status`, { ...quota, status });
    },
};

/**
 * Several manipulations at once: one series probes another host than declared, the prober is paused, a ledger record is deleted and
 * another one written twice, a second master gets the VIP, a process on a host is killed by the OOM killer, and a firewall rule of
 * holdfast remains.
 */
export function severalAtOnce(): Manipulation {
  /** By revision. Losing any other write is no failure. */
  const acknowledged = new Set<number | undefined>();
  return {
    lab: (lab) => {
      const { address: vip } = lab.descriptor.topology.vip;
      const [, , wrong] = lab.hosts;
      if (!wrong) throw new Error('no third master');
      const misdirect = (text: string): string => misdirectSeries(text, 'api-vip-new', vip, wrong.address);
      return { ...bound(lab), observer: withWrites(lab.observer, misdirect) };
    },
    recorder: (journal) => ({
      append: (event) => {
        journal.append(event);
        if (event.type === 'sample' && event.append?.outcome === 'acknowledged')
          acknowledged.add(event.append.revision);
      },
    }),
    body: (original) => async (stage) => {
      const { cluster, observe } = stage;
      const [, , third] = cluster.masters;
      const node = cluster.testbed.hosts.at(-1);
      if (!third || !node) throw new Error('no third master or no node');
      await tamperWithLedger(stage, acknowledged);
      await freezeProber(cluster.testbed.observer);
      await runOutOfMemory(node);
      await carryVipTwice(third, cluster.topology.vip.address, observe);
      await third.run(['iptables', '-w', '-N', 'holdfast-left']);
      await original(stage);
    },
  };
}

async function freezeProber(observer: Host): Promise<void> {
  const script = 'pkill -STOP -f "^node .*prober.mjs"; sleep 1.5; pkill -CONT -f "^node .*prober.mjs"';
  await observer.run(['sh', '-c', script]);
}

async function tamperWithLedger(
  { cluster }: Stage,
  acknowledged: ReadonlySet<number | undefined>,
): Promise<void> {
  const path = '/api/v1/namespaces/holdfast/configmaps';
  const { body } = await cluster.request('GET', `${path}?labelSelector=holdfast.ledger`);
  const { items } = JSON.parse(body) as {
    items: { metadata: { name: string; labels: object; resourceVersion: string } }[];
  };
  const [first, second] = items.filter(({ metadata }) => acknowledged.has(Number(metadata.resourceVersion)));
  if (!first || !second) throw new Error(`the ledger holds no two records: ${body.slice(0, 200)}`);
  const deleted = await cluster.request('DELETE', `${path}/${first.metadata.name}`);
  if (deleted.status !== 200) throw new Error(`the record was not deleted: HTTP ${deleted.status}`);
  const { labels } = second.metadata;
  const copy = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'ledger-copy-', labels } };
  const { status } = await cluster.request('POST', path, copy);
  if (status !== 201) throw new Error(`the copy was not written: HTTP ${status}`);
}

/** Uses a separate cgroup with little memory, so that no other process is killed. */
async function runOutOfMemory(host: Host): Promise<void> {
  const script = `
root=/sys/fs/cgroup/memory limit=memory.limit_in_bytes
[ -d $root ] || root=/sys/fs/cgroup limit=memory.max
mkdir $root/hungry
echo 20M > $root/hungry/$limit
sh -c 'echo $$ > '$root'/hungry/cgroup.procs; head -c 200M /dev/zero | tail > /dev/null'`;
  await host.run(['sh', '-c', script], { acceptExitCodes: [1, 137] });
}

async function carryVipTwice(host: Host, vip: string, observe: Stage['observe']): Promise<void> {
  await host.run(['ip', 'address', 'add', `${vip}/32`, 'dev', 'eth0']);
  await observe(2_500);
  await host.run(['ip', 'address', 'del', `${vip}/32`, 'dev', 'eth0']);
}

/** Rewrites the URL of one series in the prober's configuration line; other lines are unchanged. */
function misdirectSeries(text: string, series: string, from: string, to: string): string {
  if (!text.startsWith('{')) return text;
  const config = JSON.parse(text) as { probes: { name: string; url: string }[] };
  const probes = config.probes.map((probe) =>
    probe.name === series ? { ...probe, url: probe.url.replace(from, to) } : probe,
  );
  return `${JSON.stringify({ ...config, probes })}\n`;
}

function withWrites(host: Host, rewrite: (text: string) => string): Host {
  return {
    name: host.name,
    address: host.address,
    run: (argv, options) => host.run(argv, options),
    upload: (path, content, options) => host.upload(path, content, options),
    download: (path) => host.download(path),
    dial: (address, port) => host.dial(address, port),
    stream: async (argv, options) => {
      const stream = await host.stream(argv, options);
      const { lines, done } = stream;
      return {
        lines,
        done,
        write: (text) => stream.write(rewrite(text)),
        close: () => stream.close(),
      };
    },
  };
}

/** A lab's methods as plain properties, so that single ones can be replaced. */
function bound(lab: Testbed): Testbed {
  return {
    descriptor: lab.descriptor,
    hosts: lab.hosts,
    observer: lab.observer,
    host: (name) => lab.host(name),
    power: (name) => lab.power(name),
    watchdog: lab.watchdog,
  };
}
