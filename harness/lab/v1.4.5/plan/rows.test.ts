// The rows cover all of the document's chapter 3 in order, and rows marked "as written" are identical to it.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { NO_MANIFESTS } from '../../../../test/support/no-manifests.ts';
import { loadTopology } from '../../../config/read-topology.ts';
import { groupPlanByHost } from './by-host.ts';
import { generateConfigFile } from './files.ts';
import { type PlannedInstallAction, planV145Install, withJoinToken } from './plan.ts';
import { INSTALL_CHOICES } from './row.ts';
import { INSTALL_STEPS } from './rows.ts';

interface SeedEntry {
  readonly chapter: string;
  /** A literal command. */
  readonly command?: string;
  /** An instruction in prose. */
  readonly says?: string;
}

const SEED = new URL('../../../../test/fixtures/seed/', import.meta.url);
const seedText = (name: string): string => readFileSync(new URL(name, SEED), 'utf8');
const entries = parse(seedText('commands.yaml')) as readonly SeedEntry[];
const textOf = ({ command, says }: SeedEntry): string => command ?? says ?? '';

const { topology } = loadTopology('reference');
const TOKEN = '6c7750.6c759069627a3c78';

/** Plans with both options of every choice. */
const bothWays = [
  planV145Install({ topology, manifests: NO_MANIFESTS }),
  planV145Install({
    topology,
    manifests: NO_MANIFESTS,
    choices: { packages: 'repositories', etcd: 'rpm', keepalived: 'rpm', vip: 'ip', dns: 'daemonset' },
  }),
].flatMap(({ rows, repairs }) => [...rows, ...repairs]);

/** All shell commands of a row. */
function everyCommand(id: string): readonly string[] {
  return bothWays
    .filter(({ row }) => row.id === id)
    .flatMap(({ hosts }) => hosts.flatMap(({ actions }) => actions))
    .flatMap((action: PlannedInstallAction) =>
      action.kind === 'command' ? withJoinToken(action.command, TOKEN) : [],
    );
}

test('every command of chapter 3 has a row, in the same order', () => {
  const rows = INSTALL_STEPS.flatMap(({ chapter, seed }) => seed.map((text) => `${chapter}: ${text}`));
  expect(rows).toEqual(entries.map((entry) => `${entry.chapter}: ${textOf(entry)}`));
  expect(entries.length).toBeGreaterThan(90);
});

test('no two rows share an id', () => {
  expect(new Set(INSTALL_STEPS.map(({ id }) => id)).size).toBe(INSTALL_STEPS.length);
});

test('commands marked "as written" are identical to the document’s on its own topology', () => {
  const typed = new Set(entries.flatMap(({ command }) => command ?? []));
  for (const { id, seed, fate, actions } of INSTALL_STEPS) {
    if (fate !== 'as-written' || actions.every(({ kind }) => kind !== 'command')) continue;
    const run = everyCommand(id).join('\n');
    for (const words of seed) {
      if (!typed.has(words) || words.startsWith('vi ')) continue;
      expect(run, id).toContain(words);
    }
  }
});

test('every deviation from the document has a reason', () => {
  for (const row of INSTALL_STEPS) {
    const isPlain = row.fate === 'as-written';
    expect(isPlain || row.note !== undefined || row.finding !== undefined, row.id).toBe(true);
    if (row.fate === 'not-run' || row.fate === 'alternative') expect(row.actions, row.id).toEqual([]);
    if (row.seed.length === 0) expect(row.fate, row.id).toBe('added');
  }
});

test('firewall tables are never flushed, and etcd data is only deleted by its repair', () => {
  const { rows, repairs } = planV145Install({ topology, manifests: NO_MANIFESTS });
  const commands = [...rows, ...repairs].flatMap(({ row, hosts }) =>
    hosts.flatMap(({ actions }) => actions.map((action) => ({ id: row.id, text: JSON.stringify(action) }))),
  );
  expect(commands.filter(({ text }) => /iptables/.test(text))).toEqual([]);
  expect(commands.filter(({ text }) => text.includes('/var/lib/etcd"')).map(({ id }) => id)).toEqual([
    'repair-etcd-not-empty',
  ]);
});

test('the plan by host contains every row, as action, repair or with a reason for omitting it', () => {
  const { hosts, notDone } = groupPlanByHost(
    planV145Install({ topology, manifests: NO_MANIFESTS }),
    topology,
  );
  const shown = hosts.flatMap(({ actions, repairs }) => [...actions, ...repairs]).map(({ row }) => row);
  const all = new Set([...shown, ...notDone.map(({ id }) => id)]);
  expect([...all].toSorted()).toEqual(INSTALL_STEPS.map(({ id }) => id).toSorted());
  expect(notDone.filter(({ note, finding }) => note === undefined && finding === undefined)).toEqual([]);
  expect(hosts.map(({ name }) => name)).toEqual(topology.hosts.map(({ name }) => name));
});

test('for the document’s topology the files are identical to the document’s', () => {
  const [master, second] = topology.hosts;
  const member = topology.hosts.find(({ name }) => name === '10-10-103-96.node');
  if (!master || !second || !member) throw new Error('unexpected hosts in topology seed');
  const context = { topology, manifests: NO_MANIFESTS, device: 'eth0' };
  expect(generateConfigFile('etcd.conf', { ...context, host: member })).toBe(seedText('files/etcd.conf'));
  const conf = generateConfigFile('keepalived.conf', { ...context, host: master });
  expect(conf).toBe(seedText('files/keepalived.conf'));
  const others = generateConfigFile('keepalived.conf', { ...context, host: second }).split('\n');
  expect(others.filter((line) => !conf.split('\n').includes(line))).toEqual([
    '    state BACKUP',
    '    #mcast_src_ip 10.10.102.92',
    '    priority 95',
  ]);
});

test('choices default to the document’s recommendation, and kube-dns to the topology’s variant', () => {
  const idsOf = (...args: Parameters<typeof planV145Install>): readonly string[] =>
    planV145Install(...args).rows.map(({ row }) => row.id);
  const usual = idsOf({ topology, manifests: NO_MANIFESTS });
  expect(usual).toEqual(
    expect.arrayContaining(['kubernetes-localinstall', 'vip-ifconfig', 'dns-deployment-edit']),
  );
  expect(usual.filter((id) => /repository|vip-ip|daemonset|repair/.test(id))).toEqual([]);
  expect(idsOf({ topology: { ...topology, dns: 'daemonset' }, manifests: NO_MANIFESTS })).toContain(
    'dns-daemonset-apply',
  );
  expect(INSTALL_CHOICES).toMatchObject({ packages: ['rpms', 'repositories'], vip: ['ifconfig', 'ip'] });
});

test('for another topology the plan contains none of the document’s names', () => {
  const shifted = JSON.stringify(topology)
    .replaceAll('10.10.10', '10.77.10')
    .replaceAll('10-10-10', 'host-10');
  const plan = planV145Install({ topology: JSON.parse(shifted) as typeof topology, manifests: NO_MANIFESTS });
  const done = JSON.stringify([...plan.rows, ...plan.repairs].map(({ hosts }) => hosts));
  expect(done).toContain('10.77.102.21');
  expect(done).not.toMatch(/10\.10\.10\d|10-10-10\d/);
});

test('other network interfaces than the document’s appear in commands and files', () => {
  const devices = new Map(topology.hosts.map(({ name }) => [name, 'ens3']));
  const { rows } = planV145Install({ topology, manifests: NO_MANIFESTS, devices });
  const done = JSON.stringify(rows.map(({ hosts }) => hosts));
  expect(done).toContain('ifconfig ens3:0 10.10.102.21');
  expect(done).toContain('interface ens3');
  expect(done).not.toContain('eth0');
});
