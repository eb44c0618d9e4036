// The program of a probe pod (measure/in-pods/probe-pods.ts). It has no connection to holdfast: it reads its configuration from a file, and
// writes its samples to the container log. An API outage therefore loses no samples.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { ClientIdentity } from '../../kube/client.ts';
import type { ProberConfig } from '../probes/protocol.ts';
import { LineWriter } from './line-writer.ts';
import { createBatchFormatter } from './pod-batches.ts';
import { startProbing } from './probe.ts';

const SERVICE_ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';
/** How often the service account token is read again. The kubelet replaces the token long before it expires. */
const TOKEN_RELOAD_INTERVAL_MS = 60_000;
/** The port of the Service that selects all probe pods. */
const SERVICE_PORT = 8080;

/** The API's health endpoints may require authentication. Every service account is allowed to read them. */
function serviceAccountIdentity(): ClientIdentity {
  return {
    headers: { Authorization: `Bearer ${readFileSync(`${SERVICE_ACCOUNT_FOLDER}/token`, 'utf8').trim()}` },
  };
}

/** Inserts the pod's DNS server and the cluster domain into a probe URL. The domain is not always cluster.local. */
function withPodDnsSettings(url: string): string {
  const settings = readFileSync('/etc/resolv.conf', 'utf8');
  const [, server = ''] = /^nameserver\s+(\S+)/m.exec(settings) ?? [];
  const [, domain = 'svc.cluster.local'] = /^search\s.*?\b(svc\.\S+)/m.exec(settings) ?? [];
  const address = server.includes(':') ? `[${server}]` : server;
  return url.replace('//resolv.conf:', `//${address}:`).replace(/svc\.cluster\.local$/, domain);
}

createServer((_, response) => void response.end('ok')).listen(SERVICE_PORT);
const config = JSON.parse(readFileSync(new URL('config.json', import.meta.url), 'utf8')) as ProberConfig;
const probes = config.probes
  .filter(({ from }) => from === process.env.NODE)
  .map((one) => ({ ...one, url: withPodDnsSettings(one.url) }));
const output = new LineWriter(1, () => process.exit(1), createBatchFormatter());
const caPem = readFileSync(`${SERVICE_ACCOUNT_FOLDER}/ca.crt`, 'utf8');
const probing = await startProbing({ ...config, probes, caPem, client: serviceAccountIdentity() }, output);
setInterval(() => probing.renew(serviceAccountIdentity()), TOKEN_RELOAD_INTERVAL_MS);
// As PID 1 of its container, this process would ignore SIGTERM without a handler.
process.once('SIGTERM', () => process.exit(0));
