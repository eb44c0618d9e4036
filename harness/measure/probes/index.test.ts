// The probes of a topology, and how scenarios select them.
import { describe, expect, it } from 'vitest';
import { FOUND, STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import type { ClusterDescription } from '../../domain/description.ts';
import { describePlan } from '../../domain/topology/topology.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { UsageError } from '../../util/errors.ts';
import { probes } from './index.ts';
import { WORKLOAD_SCENARIO_PROBES } from './probe.ts';
import type { ProbeSelection } from './probe.ts';
import { canSwitchSeriesWhileRunning, selectProbes } from './selection.ts';

const topology = describePlan({
  name: 'test',
  network: '10.10.102.0/23',
  vip: { address: '10.10.102.21', prefixLength: 24 },
  podNetwork: '192.168.0.0/16',
  serviceNetwork: '10.96.0.0/12',
  keepalived: {
    virtualRouterId: 51,
    advertIntervalS: 1,
    authPass: 'test',
    check: { intervalS: 3, weight: -20 },
  },
  hosts: [
    { name: 'a.master', address: '10.10.102.91', roles: ['master'] },
    { name: 'b.node', address: '10.10.103.96', roles: ['node', 'etcd'] },
    { name: 'c.etcd', address: '10.10.103.97', roles: ['etcd'] },
  ],
  observer: { name: 'observer', address: '10.10.103.250' },
});
const context = { topology, serviceAddress: '10.96.0.7', dnsAddress: '10.96.0.10' };
const CONFIG_MAPS = 'https://10.10.102.21:6443/api/v1/namespaces/holdfast/configmaps';

describe('the probes of a cluster', () => {
  const series = selectProbes(context);

  it('cover the API through the VIP, its components directly, and the workload from outside and inside', () => {
    expect(series.map(({ name, url, connection }) => `${name} ${connection} ${url}`)).toEqual([
      'api-vip-new new https://10.10.102.21:6443/readyz',
      'api-vip-reused reused https://10.10.102.21:6443/readyz',
      'api-vip-new-h2 new https://10.10.102.21:6443/readyz',
      'api-vip-reused-h2 reused https://10.10.102.21:6443/readyz',
      `api-read-quorum reused ${CONFIG_MAPS}/holdfast-probe`,
      `api-read-cached reused ${CONFIG_MAPS}?fieldSelector=metadata.name%3Dholdfast-probe&resourceVersion=0`,
      `api-read-patient reused ${CONFIG_MAPS}/holdfast-probe`,
      `api-write reused ${CONFIG_MAPS}`,
      `api-watch reused ${CONFIG_MAPS}`,
      'apiserver-a.master reused https://10.10.102.91:6443/readyz',
      'apiserver-a.master-livez reused https://10.10.102.91:6443/livez',
      'etcd-b.node reused http://10.10.103.96:2379/health',
      'etcd-c.etcd reused http://10.10.103.97:2379/health',
      'logapi-b.node new http://10.10.103.96:31070/api/log/greeting',
      'logapi-b.node-reused reused http://10.10.103.96:31070/api/log/greeting',
      'service-from-b.node new http://10.96.0.7:8080/api/log/greeting',
      'dns-from-b.node new dns://10.96.0.10:53/kubernetes.default.svc.cluster.local',
      'dns-from-b.node-reused reused dns://10.96.0.10:53/kubernetes.default.svc.cluster.local',
      'control reused http://127.0.0.1/',
    ]);
  });

  it('use the detected ports and TLS settings of an attached cluster', () => {
    const found = selectProbes({ topology: { ...STACKED, dns: 'none' } }).map(
      ({ name, url }) => `${name} ${url}`,
    );
    expect(found).toContain('api-vip-new https://10.10.102.21:8443/readyz');
    expect(found).toContain('apiserver-cp-2-livez https://10.10.102.92:8443/livez');
    expect(found).toContain('etcd-cp-3 https://10.10.102.93:2379/health');
    expect(found.filter((name) => name.startsWith('logapi'))).toEqual([]);
    expect(found.some((name) => name.includes(':6443'))).toBe(false);
  });

  it('run on the observer, except for those inside pods', () => {
    const elsewhere = series.filter(({ from }) => from !== undefined).map(({ name, from }) => [name, from]);
    expect(elsewhere).toEqual([
      ['service-from-b.node', 'b.node'],
      ['dns-from-b.node', 'b.node'],
      ['dns-from-b.node-reused', 'b.node'],
    ]);
  });

  it('present a client certificate only over HTTP/2, and for reading and writing objects', () => {
    const presenting = series.filter(({ authenticated }) => authenticated).map(({ name }) => name);
    expect(presenting).toEqual([
      'api-vip-new-h2',
      'api-vip-reused-h2',
      'api-read-quorum',
      'api-read-cached',
      'api-read-patient',
      'api-write',
      'api-watch',
    ]);
  });

  it('create pods only where they run, and never more often because other probes do', () => {
    const added = selectProbes({ ...context, runsNewPods: true }, { intervalMs: 50 }).filter(
      ({ name }) => !series.some((one) => one.name === name),
    );
    expect(added).toMatchObject([{ name: 'new-pod', capability: 'scheduling', intervalMs: 5_000 }]);
    const often = { each: { 'new-pod': { intervalMs: 100 } } };
    expect(() => selectProbes(context, often)).toThrow('expected 1000 to 60000');
  });

  it('leave out missing parts of the cluster', () => {
    const names = selectProbes({ topology }).map(({ name }) => name);
    expect(names).toHaveLength(series.length - 3);
    expect(names.filter((name) => name.includes('-from-'))).toEqual([]);
  });

  it('have unique names that match the listed probe', () => {
    expect(new Set(series.map(({ name }) => name)).size).toBe(series.length);
    for (const { name, host = '', from = '' } of series) {
      const listed = probes.map((probe) => probe.name.replace('<host>', host).replace('<node>', from));
      expect(listed).toContain(name);
    }
  });

  it('count only /readyz through the VIP as API availability', () => {
    const api = series.filter(({ capability }) => capability === 'api').map(({ name }) => name);
    expect(api).toEqual(['api-vip-new', 'api-vip-reused', 'api-vip-new-h2', 'api-vip-reused-h2']);
  });
});

describe('a selection of probes', () => {
  const cadences = (selection: Parameters<typeof selectProbes>[1]): Record<string, string> =>
    Object.fromEntries(
      selectProbes(context, selection).map((one) => [one.name, `${one.intervalMs}/${one.timeoutMs}`]),
    );

  it('keeps the default intervals', () => {
    const all = cadences({});
    expect(all['api-vip-new']).toBe('100/1000');
    expect(all['apiserver-a.master-livez']).toBe('500/1000');
    expect(all['etcd-c.etcd']).toBe('500/1000');
  });

  it('selects by probe or by series', () => {
    expect(cadences({ only: ['api-vip-new', 'etcd-<host>'] })).toEqual({
      'api-vip-new': '100/1000',
      'etcd-b.node': '500/1000',
      'etcd-c.etcd': '500/1000',
    });
    expect(Object.keys(cadences({ only: ['etcd-<host>'], without: ['etcd-b.node'] }))).toEqual([
      'etcd-c.etcd',
    ]);
  });

  it('sets intervals for all probes, one probe or one series, with the most specific taking precedence', () => {
    const set = cadences({
      only: ['control', 'etcd-<host>'],
      intervalMs: 50,
      each: { 'etcd-<host>': { intervalMs: 20, timeoutMs: 200 }, 'etcd-c.etcd': { intervalMs: 10 } },
    });
    expect(set).toEqual({ control: '50/1000', 'etcd-b.node': '20/200', 'etcd-c.etcd': '10/200' });
  });

  it.each([
    [{ only: ['api-vip-neu'] }, 'unknown probe "api-vip-neu"', 'did you mean api-vip-new?'],
    [{ without: ['etcd'] }, 'unknown probe "etcd"', undefined],
    [{ each: { contral: { intervalMs: 50 } } }, 'unknown probe "contral"', 'did you mean control?'],
    [{ intervalMs: 9 }, 'invalid intervalMs for all probes: 9; expected 10 to 60000', undefined],
    [{ each: { control: { timeoutMs: NaN } } }, 'invalid timeoutMs for control: NaN', undefined],
    [{ each: { control: { intervalMs: 60_001 } } }, 'invalid intervalMs for control: 60001', undefined],
    [{ only: [] }, 'no probes selected', undefined],
    [{ only: ['api-watch'] }, 'api-watch requires api-write', undefined],
  ])('%j is rejected', (selection, message, hint) => {
    let thrown: unknown;
    try {
      selectProbes(context, selection);
    } catch (error) {
      thrown = error;
    }
    expect(thrown).toBeInstanceOf(UsageError);
    expect((thrown as UsageError).message).toContain(message);
    expect((thrown as UsageError).hint).toBe(hint);
  });

  it('may contain a probe that this cluster does not support', () => {
    expect(() => selectProbes({ topology }, { without: ['dns-from-<node>'] })).not.toThrow();
  });
});

describe('where the API', () => {
  const found = (change: Partial<ClusterDescription>): readonly ProbeDefinition[] =>
    selectProbes({ topology: { ...STACKED, cluster: { ...FOUND, ...change } } });

  it('has another port than the apiservers, both ports are used', () => {
    const urls = found({ endpointPort: 443 }).map(({ url }) => url);
    expect(urls).toContain(`https://${STACKED.vip.address}:443/readyz`);
    expect(urls).toContain('https://10.10.102.91:8443/readyz');
  });

  it('requires credentials for health checks, every series presents them', () => {
    const isOfHealth = ({ url, httpVersion }: ProbeDefinition): boolean =>
      /\/(readyz|livez)$/.test(url) && httpVersion !== '2';
    expect(
      found({})
        .filter(isOfHealth)
        .some(({ authenticated }) => authenticated),
    ).toBe(false);
    const secret = found({ health: 'authenticated' }).filter(isOfHealth);
    expect(secret.length).toBeGreaterThan(4);
    expect(secret.every(({ authenticated }) => authenticated)).toBe(true);
  });
});

it.each<[ProbeSelection, boolean]>([
  [WORKLOAD_SCENARIO_PROBES, true],
  [{ without: ['api-watch'] }, false],
  [{ each: { 'api-write': { timeoutMs: 2_000 } } }, false],
  [{ each: { 'service-from-<node>': { intervalMs: 1_000 } } }, false],
])('a running measurement can change to %j: %s', (selection, expected) => {
  const context = { topology, serviceAddress: '10.96.0.7' };
  const [usual, other] = [selectProbes(context), selectProbes(context, selection)];
  expect([canSwitchSeriesWhileRunning(usual, other), canSwitchSeriesWhileRunning(other, usual)]).toEqual([
    expected,
    expected,
  ]);
});
