import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { makeCertificate } from '../../../test/support/probes/scripted-servers.ts';
import { KubeClient } from '../../kube/client.ts';
import { runApiserverCheck, secretCheckIfSupported } from './apiserver-checks.ts';

/** @returns the requests that an apiserver of this version gets */
async function requestsFor(gitVersion: string): Promise<readonly IncomingMessage[]> {
  const certificate = await makeCertificate(workbench().folder, 'api');
  const requests: IncomingMessage[] = [];
  const server = createServer(certificate, (request, response) => {
    requests.push(request);
    response.end(JSON.stringify({ gitVersion }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new KubeClient({ url, caPem: certificate.cert, client: {} });
  const question = await secretCheckIfSupported(client);
  if (question) await runApiserverCheck(client, question);
  client.close();
  return requests;
}

test('Secrets are requested only as a table without objects, by a client that names itself', async () => {
  const [, secrets] = await requestsFor('v1.34.3');
  expect(secrets?.url).toMatch(/^\/api\/v1\/secrets\?.*includeObject=None/);
  // A second type would let the apiserver fall back to whole objects.
  expect(secrets?.headers).toMatchObject({
    accept: 'application/json;as=Table;g=meta.k8s.io;v=v1',
    'user-agent': 'holdfast',
  });
});

test.each(['v1.4.5', 'unknown'])('an apiserver of version %s is not asked for Secrets', async (version) => {
  expect((await requestsFor(version)).map(({ url }) => url)).toEqual(['/version']);
});

test.each(['/no-headers', '/no-end'])('a timeout of %s names the request once', async (path) => {
  const certificate = await makeCertificate(workbench().folder, 'api');
  const server = createServer(certificate, ({ url }, response) => {
    if (url === '/no-end') response.write('{');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new KubeClient({ url, caPem: certificate.cert, client: {}, timeoutMs: 300 });
  onTestFinished(() => client.close());
  expect(await runApiserverCheck(client, { kind: 'ready', about: '', path })).toMatchObject({
    outcome: 'silent',
    detail: `GET ${path}: no answer from 127.0.0.1 within 300 ms`,
  });
});

test.each([
  ['secret', 429, 'Too many requests', undefined, 'silent'],
  ['secret', 500, 'etcdserver: request timed out', undefined, 'silent'],
  ['secret', 500, 'unable to transform key', undefined, 'failed'],
  ['kubelet', 504, 'Timeout: request did not complete', ['w'], 'silent'],
  ['webhook', 500, 'failed calling webhook: context deadline exceeded', ['w'], 'failed'],
] as const)('the %s check with HTTP %i "%s"', async (kind, status, body, nodes, outcome) => {
  const client = { requestOnce: () => Promise.resolve({ status, body }) };
  const check = { kind, about: '', path: '/', ...(nodes && { nodes }) };
  expect(await runApiserverCheck(client, check)).toMatchObject({ outcome });
});
