// Sends each apiserver, directly, the requests that clients would send to it after a failover.
import type * as k8s from '@kubernetes/client-node';
import { call, findAt } from '../../kube/calls.ts';
import type { Api, ApiConnection, KubeClient } from '../../kube/client.ts';
import type { Answer, Apiserver, AskedApiserver } from '../../domain/inspection.ts';
import { SERVICE_NAME } from '../survey/certified-name.ts';
import { type Coverage, sampleInWords } from './coverage.ts';
import { extensionQuestions } from './extensions.ts';
import { ask, kubeletQuestions, LOGIN, type Question, secretQuestion, tokenQuestion } from './questions.ts';

export interface ApiserverAccess {
  /** A client for any working apiserver. */
  readonly api: Api;
  readonly apiservers: readonly Apiserver[];
  /** The DNS names and IP addresses that clients use to reach the API. */
  readonly endpointNames: readonly string[];
  readonly clientOf: (
    server: Apiserver,
    how: Pick<ApiConnection, 'serverName' | 'timeoutMs' | 'sockets'>,
  ) => KubeClient;
}

const MOST_KUBELETS = 16;
/** The number of concurrent requests to each apiserver. */
const SOCKETS = 8;
const TIMEOUT_MS = 3_000;
/** The longer timeout for TLS handshakes and for retries of failed requests. */
const PATIENT_MS = 5_000;
const READY: Question = { kind: 'ready', about: '', path: '/readyz' };

interface Greeted {
  readonly server: Apiserver;
  /** The result of the TLS handshake for each name of the API. */
  readonly certificates: readonly Answer[];
  /** A name for which the apiserver's certificate is valid. If there is no such name, no credentials are sent to this apiserver. */
  readonly serverName: string | undefined;
}

export async function askApiservers(
  access: ApiserverAccess,
  nodes: readonly k8s.V1Node[],
  coverage: Coverage,
): Promise<readonly AskedApiserver[]> {
  const [greeted, extensions, secrets] = await Promise.all([
    greetAll(access),
    extensionQuestions(access.api, coverage),
    secretQuestions(access.api, coverage),
  ]);
  const clients = greeted.map(({ server, serverName }) =>
    serverName === undefined
      ? undefined
      : access.clientOf(server, { serverName, timeoutMs: TIMEOUT_MS, sockets: SOCKETS }),
  );
  try {
    const issued = greeted.map(async ({ server, serverName }) => {
      if (serverName === undefined) return [];
      const client = access.clientOf(server, { serverName });
      const question = await coverage.part(`tokens from ${server.host}`, () =>
        tokenQuestion(server.host, client).catch(async (thrown: unknown) => {
          // An apiserver that is not ready cannot issue a token. That state is reported separately, so the error is dropped.
          if ((await ask(client, READY)).outcome !== 'failed') throw thrown;
          return undefined;
        }),
      );
      client.close();
      return question ?? [];
    });
    const kubelets = kubeletQuestions(nodes, MOST_KUBELETS);
    const questions = [
      READY,
      LOGIN,
      ...(await Promise.all(issued)).flat(),
      ...secrets,
      ...extensions,
      ...kubelets,
    ];
    const first = await Promise.all(clients.map(async (client) => (client ? askAll(client, questions) : [])));
    if (kubelets.length === MOST_KUBELETS && first.flat().length > 0)
      coverage.checked.push(sampleInWords(kubelets.length, nodes.length, 'kubelet'));
    const asked = greeted.map(async (one, index) => {
      const client = clients[index];
      const version = client && (await findAt<k8s.VersionInfo>(client, '/version').catch(() => undefined));
      const answers = await confirmed(access, one, { questions, own: first[index] ?? [], all: first });
      return { ...one.server, version: version?.gitVersion, answers: [...one.certificates, ...answers] };
    });
    return await Promise.all(asked);
  } finally {
    for (const client of clients) client?.close();
  }
}

async function secretQuestions(api: Api, coverage: Coverage): Promise<readonly Question[]> {
  const part = 'Secrets through each apiserver';
  const questions = await coverage.part(
    part,
    async () => {
      const question = await secretQuestion(api);
      if (!question)
        coverage.of(undefined).needs(`${part}: needs Kubernetes v1.15, which can leave out their values`);
      return question ? [question] : [];
    },
    'get /version',
  );
  return questions ?? [];
}

async function greetAll({
  api,
  apiservers,
  endpointNames,
  clientOf,
}: ApiserverAccess): Promise<readonly Greeted[]> {
  const service = await call(api, ({ core }) =>
    core.readNamespacedService({ namespace: 'default', name: 'kubernetes' }),
  ).catch(() => undefined);
  const names = [
    ...[SERVICE_NAME, service?.spec?.clusterIP ?? []]
      .flat()
      .map((about) => ({ kind: 'service-certificate', about }) as const),
    ...endpointNames.map((about) => ({ kind: 'certificate', about }) as const),
  ];
  const greet = async (server: Apiserver): Promise<Greeted> => {
    const handshake = (name: Pick<Answer, 'kind' | 'about'>): Promise<Answer> => {
      const client = clientOf(server, { serverName: name.about, timeoutMs: PATIENT_MS });
      return ask(client, { ...name, path: '/version', problem: () => undefined }).finally(() =>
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
  return Promise.all(apiservers.map(greet));
}

/** Runs at most one request per socket, because a request that waits for a free socket would use up its timeout. */
async function askAll(client: KubeClient, questions: readonly Question[]): Promise<readonly Answer[]> {
  const answers: Answer[] = [];
  const queue = questions.entries();
  const work = async (): Promise<void> => {
    for (const [index, question] of queue) answers[index] = await ask(client, question);
  };
  await Promise.all(Array.from({ length: SOCKETS }, work));
  return answers;
}

interface Round {
  readonly questions: readonly Question[];
  readonly own: readonly Answer[];
  readonly all: readonly (readonly Answer[])[];
}

/** Retries suspicious failures with a longer timeout, so that one lost request is not reported as a defect. */
async function confirmed(
  { clientOf }: ApiserverAccess,
  { server, serverName }: Greeted,
  { questions, own, all }: Round,
): Promise<readonly Answer[]> {
  // If other requests also got no response, a kubelet's timeout may be caused by the connection to the apiserver.
  const isSlow = own.some(({ kind, outcome }) => kind !== 'kubelet' && outcome === 'silent');
  const doubtful = questions.filter(({ nodes }, index) => {
    const { outcome = 'ok' } = own[index] ?? {};
    const isAnswered = all.some((answers) => answers[index]?.outcome === 'ok');
    return outcome !== 'ok' && (isAnswered || (outcome === 'silent' && (isSlow || !nodes)));
  });
  const client = clientOf(server, { serverName, timeoutMs: PATIENT_MS, sockets: SOCKETS });
  const again = await askAll(client, doubtful).finally(() => client.close());
  return questions.flatMap((question, index) => again[doubtful.indexOf(question)] ?? own[index] ?? []);
}
