// Builds the series of each built-in probe, with their URLs on a given cluster.
import { RUN_NAMESPACE } from '../../kube/namespace.ts';
import { type Description, hostsWithRole } from '../../domain/description.ts';
import {
  endpointUrl,
  etcdUrl,
  bracketIfIpv6,
  healthNeedsClientCertificate,
  releaseFactsOf,
  tlsServerNameOf,
} from '../../domain/facts.ts';
import { LOGAPI_NODE_PORT } from '../../domain/ports.ts';
import type { ProbeDefinition } from '../../record/observations.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { READ_PROBE_CONFIG_MAP, ledgerRecordsPath } from '../workload/ledger.ts';
import { seriesFromEachPod, type SeriesRequest } from './from-nodes.ts';
import { readableObjectPath, type Probe, type ProbeContext, type ReadableObject } from './probe.ts';

/** This port must match fixtures/manifests/logapi.yaml. */
const LOGAPI_SERVICE_PORT = 8080;
const LOGAPI_GREETING_PATH = '/api/log/greeting';
const DNS_PORT = 53;
/** This name exists in every cluster that has a cluster DNS. */

export function urlThroughVip(
  topology: Description,
  path: string,
): Pick<SeriesRequest, 'url' | 'serverName'> {
  const serverName = topology.cluster.endpointName;
  return { url: `${endpointUrl(topology)}${path}`, ...(serverName !== undefined && { serverName }) };
}

export function vipClientSeries(how: Pick<ProbeDefinition, 'connection' | 'httpVersion'>): Probe['series'] {
  return ({ topology, readOnly }) => [
    {
      kind: 'https',
      ...urlThroughVip(
        topology,
        readOnly && !readOnly.isForbidden ? readableObjectPath(readOnly) : releaseFactsOf(topology).readyPath,
      ),
      ...how,
      // HTTP/2 probes authenticate, because newer apiservers close the connection with GOAWAY after an anonymous HTTP/2 request.
      ...((how.httpVersion === '2' || healthNeedsClientCertificate(topology)) && { authenticated: true }),
      capability: 'api',
    },
  ];
}

export function authenticatedVipSeries(
  path: (object: ReadableObject) => string,
  what: Pick<ProbeDefinition, 'capability' | 'task' | 'cached' | 'httpVersion' | 'slowMs'>,
): Probe['series'] {
  return ({
    topology,
    records = ledgerRecordsPath(RUN_NAMESPACE.name),
    readOnly = { collection: records, name: READ_PROBE_CONFIG_MAP },
  }) => [
    {
      kind: 'https',
      ...urlThroughVip(topology, path(readOnly)),
      connection: 'reused',
      authenticated: true,
      ...what,
    },
  ];
}

export function apiserverHealthSeries(endpoint: 'readyPath' | 'livePath'): Probe['series'] {
  return ({ topology }) => {
    const path = releaseFactsOf(topology)[endpoint];
    const serverName = tlsServerNameOf(topology);
    return hostsWithRole(topology, 'master').map(({ name, address }) => ({
      kind: 'https',
      url: `https://${bracketIfIpv6(address)}:${topology.cluster.apiPort}${path}`,
      ...(serverName !== undefined && { serverName }),
      connection: 'reused',
      ...(healthNeedsClientCertificate(topology) && { authenticated: true }),
      capability: 'apiserver',
      host: name,
    }));
  };
}

export function etcdHealthSeries({ topology }: ProbeContext): readonly SeriesRequest[] {
  // An etcd member's certificate may be valid only for the name that its local apiserver uses.
  const localUrl = topology.cluster.etcd.tls && topology.cluster.etcd.localUrl;
  const isGrpcOnly = topology.cluster.etcd.httpUrl !== undefined;
  return hostsWithRole(topology, 'etcd').map(({ name, address }) => ({
    kind: topology.cluster.etcd.tls ? 'https' : 'http',
    url: `${etcdUrl(topology, address)}/${isGrpcOnly ? 'etcdserverpb.KV/Range' : 'health'}`,
    ...(isGrpcOnly && { httpVersion: '2' }),
    ...(localUrl && { serverName: hostnameOfUrl(new URL(localUrl)) }),
    connection: 'reused',
    capability: 'etcd',
    host: name,
  }));
}

export function logapiNodePortSeries(connection: 'new' | 'reused'): Probe['series'] {
  return ({ topology }) =>
    (topology.cluster.hasWorkload ? hostsWithRole(topology, 'node') : []).map(({ name, address }) => ({
      kind: 'http',
      url: `http://${address}:${LOGAPI_NODE_PORT}${LOGAPI_GREETING_PATH}`,
      connection,
      capability: 'service',
      host: name,
    }));
}

export function logapiServiceSeries({ topology, serviceAddress }: ProbeContext): readonly SeriesRequest[] {
  return seriesFromEachPod(topology, serviceAddress, (address) => ({
    kind: 'http',
    url: `http://${address}:${LOGAPI_SERVICE_PORT}${LOGAPI_GREETING_PATH}`,
    connection: 'new',
    capability: 'service',
  }));
}

export function clusterDnsSeries(connection: 'new' | 'reused'): Probe['series'] {
  return ({ topology, dnsAddress }) =>
    seriesFromEachPod(topology, dnsAddress, (address) => ({
      kind: 'dns',
      url: `dns://${address}:${DNS_PORT}/kubernetes.default.svc.${topology.dnsDomain ?? 'cluster.local'}`,
      connection,
      capability: 'dns',
    }));
}
