// All probes. To add one, add an entry here.
import { OF_RUNS } from '../../kube/namespace.ts';
import { type Description, hostsWithRole } from '../../model/description.ts';
import { endpointUrl, etcdUrl, inUrl, isHealthSecret, releaseOf, serverNameOf } from '../../model/facts.ts';
import { LOGAPI_NODE_PORT } from '../../model/ports.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { hostOf } from '../../util/host-of-url.ts';
import { PROBE_OBJECT, recordsIn } from '../workload/ledger.ts';
import { PODS } from '../workload/new-pod.ts';
import { fromEachPod, fromNodes, type SeriesRequest } from './from-nodes.ts';
import { pathOf, type Probe, type ProbeContext, type ReadableObject } from './probe.ts';

/** From fixtures/manifests/logapi.yaml. */
const LOGAPI_SERVICE_PORT = 8080;
const GREETING = '/api/log/greeting';
const DNS_PORT = 53;
/** Exists in every cluster with DNS. */
const DNS_NAME = 'kubernetes.default.svc.cluster.local';

/**
 * For all but the probes whose outages are compared with the failover limit. On a machine that runs a whole cluster, every request
 * takes CPU time from the cluster under test.
 */
const SECONDARY_CADENCE = { intervalMs: 200, timeoutMs: 1000 } as const;
/** For probes that explain outages instead of measuring what clients see. */
const COMPONENT_CADENCE = { intervalMs: 500, timeoutMs: 1000 } as const;
/** Each sample starts a program on a worker. */
const NODE_CADENCE = { intervalMs: 1000, timeoutMs: 1000 } as const;
const PATIENT_CADENCE = { intervalMs: 500, timeoutMs: 10_000 } as const;
/** Starting a pod takes about a second, and a good part of it is CPU time of its node. */
const NEW_POD_CADENCE = { intervalMs: 5_000, timeoutMs: 15_000 } as const;

export const probes: readonly Probe[] = [
  {
    name: 'api-vip-new',
    summary:
      'GET /readyz (in a watch: an object) through the VIP on a new TLS connection each time: availability for new clients.',
    series: clientOfVip({ connection: 'new' }),
  },
  {
    name: 'api-vip-reused',
    summary: 'The same on one persistent connection: availability for connected clients.',
    series: clientOfVip({ connection: 'reused' }),
  },
  {
    name: 'api-vip-new-h2',
    cadence: SECONDARY_CADENCE,
    summary: 'The same over HTTP/2 on a new connection each time.',
    series: clientOfVip({ connection: 'new', httpVersion: '2' }),
  },
  {
    name: 'api-vip-reused-h2',
    cadence: SECONDARY_CADENCE,
    summary: 'The same on one persistent HTTP/2 connection, as kubectl and controllers use it.',
    series: clientOfVip({ connection: 'reused', httpVersion: '2' }),
  },
  {
    name: 'api-read-quorum',
    cadence: SECONDARY_CADENCE,
    summary: 'GET an object through the VIP with a consistent read, which needs etcd quorum.',
    series: readsThroughVip(pathOf, { capability: 'api-read' }),
  },
  {
    name: 'api-read-cached',
    cadence: SECONDARY_CADENCE,
    summary: "GET the same object from the apiserver's cache (resourceVersion=0), which does not need etcd.",
    // A list with this selector is answered from the watch cache, like a GET with resourceVersion=0.
    series: readsThroughVip(
      ({ collection, name }) => `${collection}?fieldSelector=metadata.name%3D${name}&resourceVersion=0`,
      { capability: 'api-read', cached: true },
    ),
  },
  {
    name: 'api-read-patient',
    cadence: PATIENT_CADENCE,
    summary:
      'The consistent read with a long timeout: shows when requests succeed, but later than other clients wait.',
    series: (context) =>
      context.readOnly
        ? []
        : readsThroughVip(pathOf, {
            capability: 'api-latency',
            httpVersion: '2',
            slowMs: SECONDARY_CADENCE.timeoutMs,
          })(context),
  },
  {
    name: 'api-write',
    cadence: SECONDARY_CADENCE,
    summary:
      'Writes numbered records through the VIP. After the scenario, every acknowledged record must exist.',
    series: (context) =>
      context.readOnly
        ? []
        : readsThroughVip(({ collection }) => collection, { capability: 'api-write', task: 'append' })(
            context,
          ),
  },
  {
    name: 'api-watch',
    summary: 'Watches these records through the VIP and measures how long a new one takes to arrive.',
    series: (context) =>
      readsThroughVip(({ collection }) => collection, {
        capability: 'api-watch',
        task: context.readOnly ? 'follow' : 'watch',
      })(context),
  },
  {
    name: 'api-readyz',
    cadence: COMPONENT_CADENCE,
    summary:
      'In a watch: GET /readyz through the VIP on one persistent connection, beside the requests of clients.',
    series: (context) =>
      context.readOnly
        ? readsThroughVip(() => releaseOf(context.topology).readyPath, { capability: 'apiserver' })(context)
        : [],
  },
  {
    name: 'apiserver-<host>',
    cadence: SECONDARY_CADENCE,
    // Persistent connections, because a TLS handshake is the most expensive part of a sample.
    summary: 'GET /readyz from each apiserver directly, on one persistent connection each.',
    series: eachApiserver('readyPath'),
  },
  {
    name: 'apiserver-<host>-livez',
    summary: 'GET /livez from each apiserver directly: fails if the apiserver should be restarted.',
    cadence: COMPONENT_CADENCE,
    series: eachApiserver('livePath'),
  },
  {
    name: 'etcd-<host>',
    summary: 'GET /health from each etcd member directly, and its view of leader and term.',
    cadence: COMPONENT_CADENCE,
    series: eachEtcdMember,
  },
  {
    name: 'logapi-<host>',
    cadence: SECONDARY_CADENCE,
    summary: 'GET from the workload through the node port of each worker, on a new connection each time.',
    series: greetingFromEachNode('new'),
  },
  {
    name: 'logapi-<host>-reused',
    cadence: SECONDARY_CADENCE,
    summary: 'GET from the workload through the node port of each worker, on one persistent connection each.',
    series: greetingFromEachNode('reused'),
  },
  {
    name: 'service-from-<node>',
    cadence: SECONDARY_CADENCE,
    summary: 'GET from the workload through its service address, from a pod on each worker.',
    series: ({ topology, serviceAddress }) =>
      fromEachPod(topology, serviceAddress, (address) => ({
        kind: 'http',
        url: `http://${address}:${LOGAPI_SERVICE_PORT}${GREETING}`,
        connection: 'new',
        capability: 'service',
      })),
  },
  {
    name: 'dns-from-<node>',
    cadence: SECONDARY_CADENCE,
    summary: 'Resolves the name of the API service with the cluster DNS, from a pod on each worker.',
    series: ({ topology, dnsAddress }) =>
      fromEachPod(topology, dnsAddress, (address) => ({
        kind: 'dns',
        url: `dns://${address}:${DNS_PORT}/${DNS_NAME}`,
        connection: 'new',
        capability: 'dns',
      })),
  },
  {
    name: 'api-from-<node>',
    cadence: NODE_CADENCE,
    summary:
      'GET /readyz from workers whose kubelet has a way of its own to the API, such as a load balancer on its host.',
    series: ({ topology }) => fromNodes(topology, 'node-api', ({ server }) => server),
  },
  {
    name: 'api-service-from-<node>',
    cadence: NODE_CADENCE,
    summary:
      'GET /readyz from these workers through the address of the Service "kubernetes", which pods use.',
    series: ({ topology, apiServiceAddress: address }) =>
      address === undefined ? [] : fromNodes(topology, 'pod-api', () => `https://${inUrl(address)}`),
  },
  {
    name: 'new-pod',
    cadence: NEW_POD_CADENCE,
    summary: 'Creates a small pod through the VIP and measures how long it takes until it runs.',
    series: ({ topology, runsNewPods }) =>
      runsNewPods
        ? [
            {
              kind: 'https',
              ...throughVip(topology, PODS),
              connection: 'new',
              authenticated: true,
              capability: 'scheduling',
              task: 'new-pod',
            },
          ]
        : [],
  },
  {
    name: 'control',
    summary: 'GET from a server inside the prober itself, as a baseline for measurement errors.',
    // The prober inserts the port of its own server.
    series: () => [{ kind: 'http', url: 'http://127.0.0.1/', connection: 'reused', capability: 'control' }],
  },
];

function throughVip(topology: Description, path: string): Pick<SeriesRequest, 'url' | 'serverName'> {
  const serverName = topology.cluster.endpointName;
  return { url: `${endpointUrl(topology)}${path}`, ...(serverName !== undefined && { serverName }) };
}

function clientOfVip(how: Pick<ProbeDefinition, 'connection' | 'httpVersion'>): Probe['series'] {
  return ({ topology, readOnly }) => [
    {
      kind: 'https',
      ...throughVip(
        topology,
        readOnly && !readOnly.isForbidden ? pathOf(readOnly) : releaseOf(topology).readyPath,
      ),
      ...how,
      // Newer apiservers answer an anonymous HTTP/2 request and then close the connection with GOAWAY.
      ...((how.httpVersion === '2' || isHealthSecret(topology)) && { authenticated: true }),
      capability: 'api',
    },
  ];
}

function readsThroughVip(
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

function eachApiserver(endpoint: 'readyPath' | 'livePath'): Probe['series'] {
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

function eachEtcdMember({ topology }: ProbeContext): readonly SeriesRequest[] {
  // Its certificate may be valid only for the name that its apiserver uses.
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

function greetingFromEachNode(connection: 'new' | 'reused'): Probe['series'] {
  return ({ topology }) =>
    (topology.cluster.hasWorkload ? hostsWithRole(topology, 'node') : []).map(({ name, address }) => ({
      kind: 'http',
      url: `http://${address}:${LOGAPI_NODE_PORT}${GREETING}`,
      connection,
      capability: 'service',
      host: name,
    }));
}
