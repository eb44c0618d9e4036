// Builds the series of each built-in probe, with their URLs on a given cluster.
import { OF_RUNS } from '../../kube/namespace.ts';
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { endpointUrl, etcdUrl, inUrl, isHealthSecret, releaseOf, serverNameOf } from '../../domain/facts.ts';
import { LOGAPI_NODE_PORT } from '../../domain/ports.ts';
import type { ProbeDefinition } from '../../record/observations.ts';
import { hostOf } from '../../util/host-of-url.ts';
import { PROBE_OBJECT, recordsIn } from '../workload/ledger.ts';
import { fromEachPod, type SeriesRequest } from './from-nodes.ts';
import { pathOf, type Probe, type ProbeContext, type ReadableObject } from './probe.ts';

/** This port must match fixtures/manifests/logapi.yaml. */
const LOGAPI_SERVICE_PORT = 8080;
const GREETING = '/api/log/greeting';
const DNS_PORT = 53;
/** This name exists in every cluster that has a cluster DNS. */
const DNS_NAME = 'kubernetes.default.svc.cluster.local';

export function throughVip(topology: Description, path: string): Pick<SeriesRequest, 'url' | 'serverName'> {
  const serverName = topology.cluster.endpointName;
  return { url: `${endpointUrl(topology)}${path}`, ...(serverName !== undefined && { serverName }) };
}

export function clientOfVip(how: Pick<ProbeDefinition, 'connection' | 'httpVersion'>): Probe['series'] {
  return ({ topology, readOnly }) => [
    {
      kind: 'https',
      ...throughVip(
        topology,
        readOnly && !readOnly.isForbidden ? pathOf(readOnly) : releaseOf(topology).readyPath,
      ),
      ...how,
      // HTTP/2 probes authenticate, because newer apiservers close the connection with GOAWAY after an anonymous HTTP/2 request.
      ...((how.httpVersion === '2' || isHealthSecret(topology)) && { authenticated: true }),
      capability: 'api',
    },
  ];
}

export function readsThroughVip(
  path: (object: ReadableObject) => string,
  what: Pick<ProbeDefinition, 'capability' | 'task' | 'cached' | 'httpVersion' | 'slowMs'>,
): Probe['series'] {
  return ({
    topology,
    records = recordsIn(OF_RUNS.name),
    readOnly = { collection: records, name: PROBE_OBJECT },
  }) => [
    {
      kind: 'https',
      ...throughVip(topology, path(readOnly)),
      connection: 'reused',
      authenticated: true,
      ...what,
    },
  ];
}

export function eachApiserver(endpoint: 'readyPath' | 'livePath'): Probe['series'] {
  return ({ topology }) => {
    const path = releaseOf(topology)[endpoint];
    const serverName = serverNameOf(topology);
    return hostsWithRole(topology, 'master').map(({ name, address }) => ({
      kind: 'https',
      url: `https://${inUrl(address)}:${topology.cluster.apiPort}${path}`,
      ...(serverName !== undefined && { serverName }),
      connection: 'reused',
      ...(isHealthSecret(topology) && { authenticated: true }),
      capability: 'apiserver',
      host: name,
    }));
  };
}

export function eachEtcdMember({ topology }: ProbeContext): readonly SeriesRequest[] {
  // An etcd member's certificate may be valid only for the name that its local apiserver uses.
  const localUrl = topology.cluster.etcd.tls && topology.cluster.etcd.localUrl;
  const isGrpcOnly = topology.cluster.etcd.httpUrl !== undefined;
  return hostsWithRole(topology, 'etcd').map(({ name, address }) => ({
    kind: topology.cluster.etcd.tls ? 'https' : 'http',
    url: `${etcdUrl(topology, address)}/${isGrpcOnly ? 'etcdserverpb.KV/Range' : 'health'}`,
    ...(isGrpcOnly && { httpVersion: '2' }),
    ...(localUrl && { serverName: hostOf(new URL(localUrl)) }),
    connection: 'reused',
    capability: 'etcd',
    host: name,
  }));
}

export function greetingFromEachNode(connection: 'new' | 'reused'): Probe['series'] {
  return ({ topology }) =>
    (topology.cluster.hasWorkload ? hostsWithRole(topology, 'node') : []).map(({ name, address }) => ({
      kind: 'http',
      url: `http://${address}:${LOGAPI_NODE_PORT}${GREETING}`,
      connection,
      capability: 'service',
      host: name,
    }));
}

export function greetingFromEachPod({ topology, serviceAddress }: ProbeContext): readonly SeriesRequest[] {
  return fromEachPod(topology, serviceAddress, (address) => ({
    kind: 'http',
    url: `http://${address}:${LOGAPI_SERVICE_PORT}${GREETING}`,
    connection: 'new',
    capability: 'service',
  }));
}

export function dnsFromEachPod(connection: 'new' | 'reused'): Probe['series'] {
  return ({ topology, dnsAddress }) =>
    fromEachPod(topology, dnsAddress, (address) => ({
      kind: 'dns',
      url: `dns://${address}:${DNS_PORT}/${DNS_NAME}`,
      connection,
      capability: 'dns',
    }));
}
