// What holdfast predict needs to know about a cluster: from a topology, and from its configuration files if they are given.
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { designOf } from '../../advise/predict.ts';
import { apiBalancerIn, noticedWithinMs } from '../../config/haproxy/balancer.ts';
import { parseKeepalivedConf } from '../../config/keepalived/keepalived-conf.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { type HostPlan, vipHosts } from '../../model/description.ts';
import type { Design } from '../../model/topology/settings.ts';
import { describePlan, type Plan } from '../../model/topology/topology.ts';
import type { TrackScript, VrrpInstance } from '../../model/vrrp.ts';
import { UsageError } from '../../util/errors.ts';
import { readSubject, type Subject } from './lint-subject.ts';

type ConfFile = Exclude<Subject, { kind: 'topology' }>;

/**
 * @param names of topologies; one topology can be followed by the keepalived.conf of each host and an haproxy.cfg
 * @throws UsageError when a subject cannot be read or the files do not fit the topology
 */
export function designsOf(names: readonly string[]): readonly Design[] {
  const subjects = names.map(readSubject);
  const topologies = subjects.flatMap((one) => (one.kind === 'topology' ? [one.topology] : []));
  const files = subjects.filter((one) => one.kind !== 'topology');
  if (files.length === 0) return topologies.map(designOf);
  const [topology, another] = topologies;
  if (!topology || another) {
    throw new UsageError('files of keepalived and HAProxy need one topology, which lists the hosts', {
      hint: 'example: holdfast predict prod.yaml cp-1/keepalived.conf cp-2/keepalived.conf cp-3/keepalived.conf haproxy.cfg',
    });
  }
  return [configured(topology, files)];
}

export function designOfTopology(name: string): Design {
  return designOf(loadTopology(name).topology);
}

function configured(planned: Plan, files: readonly ConfFile[]): Design {
  const confs = files.filter(({ kind }) => kind === 'keepalived');
  const cfgs = files.filter(({ kind }) => kind === 'haproxy');
  const topology = cfgs.length === 0 ? planned : describePlan({ ...planned, ...balancedBy(cfgs) });
  if (confs.length === 0) return designOf(topology);
  const instances = hostsOf(confs, vipHosts(topology)).map(([conf, host]) =>
    instanceIn(conf, host, topology),
  );
  return { topology, instances };
}

/** The slowest counts if hosts differ. */
function balancedBy(cfgs: readonly ConfFile[]): Pick<Plan, 'balancer'> {
  const found = cfgs.map(({ file, text }) => {
    const balancer = apiBalancerIn(text);
    if (balancer) return balancer;
    throw new UsageError(`${file}: no backend serves the Kubernetes API`, {
      hint: 'pass the haproxy.cfg of the hosts behind the VIP, or omit the file if clients reach the apiservers directly',
    });
  });
  const [slowest] = found.toSorted((one, other) => noticedWithinMs(other) - noticedWithinMs(one));
  return slowest ? { balancer: slowest } : {};
}

/** By the host's name in the path, else in the order of the hosts. One file can be for all hosts if it has conditions ("@cp-1"). */
function hostsOf(
  confs: readonly ConfFile[],
  hosts: readonly HostPlan[],
): readonly (readonly [ConfFile, HostPlan])[] {
  const [only] = confs;
  if (confs.length === 1 && only && /^\s*@/m.test(only.text)) return hosts.map((host) => [only, host]);
  const named = confs.map(({ file }) => hosts.find(({ name }) => wordsIn(file).includes(name)));
  const isNamed = new Set(named).size === confs.length && !named.includes(undefined);
  const pairs = hosts.flatMap((host, index) => {
    const conf = confs[isNamed ? named.indexOf(host) : index];
    return conf ? [[conf, host] as const] : [];
  });
  if (confs.length === hosts.length && pairs.length === hosts.length) return pairs;
  const expected = hosts.map(({ name }) => name).join(', ');
  throw new UsageError(
    `found ${confs.length} keepalived.conf for ${hosts.length} hosts, expected one for each of ${expected}`,
    { hint: 'pass them in the order of the hosts, or with the name of the host in the path' },
  );
}

/** "confs/cp-1/keepalived.conf" and "keepalived-cp-1.conf" name cp-1, but not cp-11. */
function wordsIn(file: string): readonly string[] {
  const parts = file.split('/').flatMap((part) => [part, part.replace(/\.conf$/, '')]);
  return parts.flatMap((part) => [
    part,
    part.replace(/^keepalived[-_.]/, ''),
    part.replace(/[-_.]keepalived$/, ''),
  ]);
}

function instanceIn({ file, text }: ConfFile, { name, address }: HostPlan, { vip }: Plan): VrrpInstance {
  const instances = parseKeepalivedConf(text, { host: name, address, file });
  const found = instances.find(({ virtualAddresses }) =>
    virtualAddresses.some((one) => one.split('/')[0] === vip.address),
  );
  if (found) {
    return { ...found, trackScripts: found.trackScripts.map((script) => withContent(script, dirname(file))) };
  }
  const others = instances.flatMap(({ virtualAddresses }) => virtualAddresses).join(', ') || 'none';
  throw new UsageError(`${file}: expected the VIP ${vip.address} of the topology, found ${others}`, {
    hint: 'set vip in the topology to the address of the API',
  });
}

/** The script file decides what a check means. On hosts it is usually next to the keepalived.conf. */
function withContent(script: TrackScript, folder: string): TrackScript {
  const [program = ''] = script.command.replaceAll('"', '').split(/\s+/);
  const path = join(folder, basename(program));
  return program !== '' && existsSync(path) ? { ...script, content: readFileSync(path, 'utf8') } : script;
}
