// The list of all built-in probes. To add a probe, add an entry here.
import { bracketIfIpv6, releaseFactsOf } from '../../domain/facts.ts';
import { NEW_PODS_API_PATH } from '../workload/new-pod.ts';
import { curlSeriesFromWorkers } from './from-nodes.ts';
import { readableObjectPath, type Probe } from './probe.ts';
import {
  urlThroughVip,
  vipClientSeries,
  clusterDnsSeries,
  apiserverHealthSeries,
  etcdHealthSeries,
  logapiNodePortSeries,
  logapiServiceSeries,
  authenticatedVipSeries,
} from './series-builders.ts';

/**
 * The cadence of most probes. Only the probes whose outages are compared with the failover limit run faster, because in a lab every request
 * takes CPU time from the cluster under test.
 */
const SECONDARY_CADENCE = { intervalMs: 200, timeoutMs: 1000 } as const;
/** The cadence of probes that explain outages instead of measuring what clients see. */
const COMPONENT_CADENCE = { intervalMs: 500, timeoutMs: 1000 } as const;
/** This cadence is slow because each sample starts curl on a worker. */
const NODE_CADENCE = { intervalMs: 1000, timeoutMs: 1000 } as const;
const LONG_TIMEOUT_CADENCE = { intervalMs: 500, timeoutMs: 10_000 } as const;
/** Starting a pod takes about a second, and a good part of it is CPU time of its node. */
const NEW_POD_CADENCE = { intervalMs: 5_000, timeoutMs: 15_000 } as const;

export const probes: readonly Probe[] = [
  {
    name: 'api-vip-new',
    summary:
      'GET /readyz (in holdfast watch: an object) through the VIP on a new TLS connection each time: availability for new clients.',
    series: vipClientSeries({ connection: 'new' }),
  },
  {
    name: 'api-vip-reused',
    summary:
      'GET /readyz (in holdfast watch: an object) through the VIP on one persistent connection: availability for connected clients.',
    series: vipClientSeries({ connection: 'reused' }),
  },
  {
    name: 'api-vip-new-h2',
    cadence: SECONDARY_CADENCE,
    summary:
      'GET /readyz (in holdfast watch: an object) through the VIP on a new HTTP/2 connection each time.',
    series: vipClientSeries({ connection: 'new', httpVersion: '2' }),
  },
  {
    name: 'api-vip-reused-h2',
    cadence: SECONDARY_CADENCE,
    summary:
      'GET /readyz (in holdfast watch: an object) through the VIP on one persistent HTTP/2 connection, like kubectl and controllers.',
    series: vipClientSeries({ connection: 'reused', httpVersion: '2' }),
  },
  {
    name: 'api-read-quorum',
    cadence: SECONDARY_CADENCE,
    summary: 'GET an object through the VIP with a consistent read, which needs etcd quorum.',
    series: authenticatedVipSeries(readableObjectPath, { capability: 'api-read' }),
  },
  {
    name: 'api-read-cached',
    cadence: SECONDARY_CADENCE,
    summary:
      "GET an object through the VIP from the apiserver's cache (resourceVersion=0), which does not need etcd.",
    // A list with this selector is answered from the watch cache, like a GET with resourceVersion=0.
    series: authenticatedVipSeries(
      ({ collection, name }) => `${collection}?fieldSelector=metadata.name%3D${name}&resourceVersion=0`,
      { capability: 'api-read', cached: true },
    ),
  },
  {
    name: 'api-read-patient',
    cadence: LONG_TIMEOUT_CADENCE,
    summary:
      'GET an object through the VIP with a consistent read and a long timeout: shows requests that succeed only after other probes time out.',
    series: (context) =>
      context.readOnly
        ? []
        : authenticatedVipSeries(readableObjectPath, {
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
        : authenticatedVipSeries(({ collection }) => collection, { capability: 'api-write', task: 'append' })(
            context,
          ),
  },
  {
    name: 'api-watch',
    summary:
      'Watches the records of api-write through the VIP and measures how long a new record takes to arrive.',
    series: (context) =>
      authenticatedVipSeries(({ collection }) => collection, {
        capability: 'api-watch',
        task: context.readOnly ? 'follow' : 'watch',
      })(context),
  },
  {
    name: 'api-readyz',
    cadence: COMPONENT_CADENCE,
    summary: 'Only in holdfast watch: GET /readyz through the VIP on one persistent connection.',
    series: (context) =>
      context.readOnly
        ? authenticatedVipSeries(() => releaseFactsOf(context.topology).readyPath, {
            capability: 'apiserver',
          })(context)
        : [],
  },
  {
    name: 'apiserver-<host>',
    cadence: SECONDARY_CADENCE,
    // These series use persistent connections, because a TLS handshake is the most expensive part of a sample.
    summary: 'GET /readyz from each apiserver directly, on one persistent connection each.',
    series: apiserverHealthSeries('readyPath'),
  },
  {
    name: 'apiserver-<host>-livez',
    summary: 'GET /livez from each apiserver directly: fails if the apiserver should be restarted.',
    cadence: COMPONENT_CADENCE,
    series: apiserverHealthSeries('livePath'),
  },
  {
    name: 'etcd-<host>',
    summary: 'GET /health from each etcd member directly, and its view of leader and term.',
    cadence: COMPONENT_CADENCE,
    series: etcdHealthSeries,
  },
  {
    name: 'logapi-<host>',
    cadence: SECONDARY_CADENCE,
    summary: 'GET from the workload through the node port of each worker, on a new connection each time.',
    series: logapiNodePortSeries('new'),
  },
  {
    name: 'logapi-<host>-reused',
    cadence: SECONDARY_CADENCE,
    summary: 'GET from the workload through the node port of each worker, on one persistent connection each.',
    series: logapiNodePortSeries('reused'),
  },
  {
    name: 'service-from-<node>',
    cadence: SECONDARY_CADENCE,
    summary: 'GET from the workload through its service address, from a pod on each worker.',
    series: logapiServiceSeries,
  },
  {
    name: 'dns-from-<node>',
    cadence: SECONDARY_CADENCE,
    summary: 'Resolves the name of the API service with the cluster DNS, from a pod on each worker.',
    series: clusterDnsSeries('new'),
  },
  {
    name: 'dns-from-<node>-reused',
    cadence: SECONDARY_CADENCE,
    summary:
      'Resolves the name of the API service from a pod on each worker, always from one source port, like the resolvers of nginx and Envoy.',
    series: clusterDnsSeries('reused'),
  },
  {
    name: 'api-from-<node>',
    cadence: NODE_CADENCE,
    summary:
      'GET /readyz from workers whose kubelet does not use the VIP, at the address that its kubelet uses, such as a local load balancer.',
    series: ({ topology }) => curlSeriesFromWorkers(topology, 'node-api', ({ server }) => server),
  },
  {
    name: 'api-service-from-<node>',
    cadence: NODE_CADENCE,
    summary:
      'GET /readyz through the Service "kubernetes", as pods do, from workers whose kubelet does not use the VIP.',
    series: ({ topology, apiServiceAddress: address }) =>
      address === undefined
        ? []
        : curlSeriesFromWorkers(topology, 'pod-api', () => `https://${bracketIfIpv6(address)}`),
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
              ...urlThroughVip(topology, NEW_PODS_API_PATH),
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
