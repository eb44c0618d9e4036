// Sends each apiserver, directly, the requests that clients would send to it after a failover.
import type * as k8s from '@kubernetes/client-node';
import { callTypedApi, getObjectIfExists } from '../../kube/calls.ts';
import type { KubeApi, ApiConnection, KubeClient } from '../../kube/client.ts';
import type { ApiserverTestResult, ApiserverAddress, TestedApiserver } from '../../domain/inspection.ts';
import { KUBERNETES_SERVICE_NAME } from '../survey/certified-name.ts';
import { type InspectionCoverage, describeSample } from './coverage.ts';
import { extensionChecks } from './extensions.ts';
import {
  runApiserverCheck,
  kubeletProxyChecks,
  AUTHENTICATION_CHECK,
  type ApiserverCheck,
  secretCheckIfSupported,
  createTokenCheck,
} from './apiserver-checks.ts';
import {
  type CheckSender,
  LONG_REQUEST_TIMEOUT_MS,
  retryFailedChecks,
  SOCKETS_PER_APISERVER,
} from './retries.ts';

export interface ApiserverAccess {
  /** A client for any working apiserver. */
  readonly api: KubeApi;
  readonly apiservers: readonly ApiserverAddress[];
  /** The DNS names and IP addresses that clients use to reach the API. */
  readonly endpointNames: readonly string[];
  readonly clientOf: (
    server: ApiserverAddress,
    how: Pick<ApiConnection, 'serverName' | 'timeoutMs' | 'sockets'>,
  ) => KubeClient;
}

const MAX_KUBELETS_CHECKED = 16;
const REQUEST_TIMEOUT_MS = 3_000;
const READINESS_CHECK: ApiserverCheck = { kind: 'ready', about: '', path: '/readyz' };

interface ApiserverHandshakes {
  readonly server: ApiserverAddress;
  /** The result of the TLS handshake for each name of the API. */
  readonly certificates: readonly ApiserverTestResult[];
  /** A name for which the apiserver's certificate is valid. If there is no such name, no credentials are sent to this apiserver. */
  readonly serverName: string | undefined;
}

export async function checkApiservers(
  access: ApiserverAccess,
  nodes: readonly k8s.V1Node[],
  coverage: InspectionCoverage,
): Promise<readonly TestedApiserver[]> {
  const [handshakes, extensions, secrets] = await Promise.all([
    checkServingCertificates(access),
    extensionChecks(access.api, coverage),
    secretChecks(access.api, coverage),
  ]);
  const clients = handshakes.map(({ server, serverName }) =>
    serverName === undefined
      ? undefined
      : access.clientOf(server, {
          serverName,
          timeoutMs: REQUEST_TIMEOUT_MS,
          sockets: SOCKETS_PER_APISERVER,
        }),
  );
  try {
    const issued = handshakes.map((one) => tokenChecks(access, one, coverage));
    const kubelets = kubeletProxyChecks(nodes, MAX_KUBELETS_CHECKED);
    const questions = [
      READINESS_CHECK,
      AUTHENTICATION_CHECK,
      ...(await Promise.all(issued)).flat(),
      ...secrets,
      ...extensions,
      ...kubelets,
    ];
    const first = await Promise.all(
      clients.map(async (client) => (client ? runApiserverChecks(client, questions) : [])),
    );
    if (kubelets.length === MAX_KUBELETS_CHECKED && first.flat().length > 0)
      coverage.checked.push(describeSample(kubelets.length, nodes.length, 'kubelet'));
    const [versions, answers] = await Promise.all([
      Promise.all(clients.map(async (client) => client && readVersion(client))),
      retryFailedChecks(checkSenderFor(access, handshakes), questions, first),
    ]);
    return handshakes.map(({ server, certificates }, index) => ({
      ...server,
      version: versions[index],
      answers: [...certificates, ...(answers[index] ?? [])],
    }));
  } finally {
    for (const client of clients) client?.close();
  }
}

async function readVersion(client: KubeClient): Promise<string | undefined> {
  return (await getObjectIfExists<k8s.VersionInfo>(client, '/version').catch(() => undefined))?.gitVersion;
}

function checkSenderFor(
  { clientOf }: ApiserverAccess,
  handshakes: readonly ApiserverHandshakes[],
): CheckSender {
  return async (index, checks, how) => {
    const one = handshakes[index];
    if (one?.serverName === undefined) return [];
    const client = clientOf(one.server, { serverName: one.serverName, ...how });
    return runApiserverChecks(client, checks, how.sockets).finally(() => client.close());
  };
}

/** Requests a token from one apiserver, and returns the check that presents the token to an apiserver. */
async function tokenChecks(
  access: ApiserverAccess,
  { server, serverName }: ApiserverHandshakes,
  coverage: InspectionCoverage,
): Promise<readonly ApiserverCheck[]> {
  if (serverName === undefined) return [];
  const client = access.clientOf(server, { serverName });
  const question = await coverage.readOptional(`tokens from ${server.host}`, () =>
    createTokenCheck(server.host, client).catch(async (thrown: unknown) => {
      // An apiserver that is not ready cannot issue a token. That state is reported separately, so the error is dropped.
      if ((await runApiserverCheck(client, READINESS_CHECK)).outcome !== 'failed') throw thrown;
      return undefined;
    }),
  );
  client.close();
  return question ? [question] : [];
}

async function secretChecks(api: KubeApi, coverage: InspectionCoverage): Promise<readonly ApiserverCheck[]> {
  const part = 'Secrets through each apiserver';
  const questions = await coverage.readOptional(
    part,
    async () => {
      const question = await secretCheckIfSupported(api);
      if (!question)
        coverage.of(undefined).needs(`${part}: needs Kubernetes v1.15, which can leave out their values`);
      return question ? [question] : [];
    },
    'get /version',
  );
  return questions ?? [];
}

async function checkServingCertificates({
  api,
  apiservers,
  endpointNames,
  clientOf,
}: ApiserverAccess): Promise<readonly ApiserverHandshakes[]> {
  const service = await callTypedApi(api, ({ core }) =>
    core.readNamespacedService({ namespace: 'default', name: 'kubernetes' }),
  ).catch(() => undefined);
  const names = [
    ...[KUBERNETES_SERVICE_NAME, service?.spec?.clusterIP ?? []]
      .flat()
      .map((about) => ({ kind: 'service-certificate', about }) as const),
    ...endpointNames.map((about) => ({ kind: 'certificate', about }) as const),
  ];
  const checkServer = async (server: ApiserverAddress): Promise<ApiserverHandshakes> => {
    const handshake = (name: Pick<ApiserverTestResult, 'kind' | 'about'>): Promise<ApiserverTestResult> => {
      const client = clientOf(server, { serverName: name.about, timeoutMs: LONG_REQUEST_TIMEOUT_MS });
      return runApiserverCheck(client, { ...name, path: '/version', problem: () => undefined }).finally(() =>
        client.close(),
      );
    };
    const certificates = await Promise.all(
      names.map((name) =>
        handshake(name).then((first) => (first.outcome === 'silent' ? handshake(name) : first)),
      ),
    );
    return { server, certificates, serverName: certificates.find(({ outcome }) => outcome === 'ok')?.about };
  };
  return Promise.all(apiservers.map(checkServer));
}

/** Runs at most one request per socket, because a request that waits for a free socket would use up its timeout. */
async function runApiserverChecks(
  client: KubeClient,
  questions: readonly ApiserverCheck[],
  sockets = SOCKETS_PER_APISERVER,
): Promise<readonly ApiserverTestResult[]> {
  const answers: ApiserverTestResult[] = [];
  const queue = questions.entries();
  const work = async (): Promise<void> => {
    for (const [index, question] of queue) answers[index] = await runApiserverCheck(client, question);
  };
  await Promise.all(Array.from({ length: sockets }, work));
  return answers;
}
