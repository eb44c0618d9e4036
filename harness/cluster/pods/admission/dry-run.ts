// Asks the apiserver whether it admits a replacement pod, with a server-side dry run that stores nothing.
import type * as k8s from '@kubernetes/client-node';
import {
  describeApiResponse,
  extractApiMessage,
  ignoreHttpStatus,
  requestJson,
} from '../../../kube/calls.ts';
import type { KubeApi, KubeApiResponse } from '../../../kube/client.ts';
import { hasPermission } from '../../../kube/rights.ts';
import { minorVersionOf } from '../../../domain/versions.ts';
import { explainError } from '../../../util/errors.ts';
import { createSecretMasker } from '../../../util/secrets.ts';
import { truncateMiddle } from '../../../util/text.ts';
import { withTimeout } from '../../../util/wait.ts';
import { buildReplacement, type ReplacedPods } from './replaced-pod.ts';

/** Older apiservers reject the parameter dryRun, or ignore it and create the pod. */
const MIN_MINOR_WITH_DRY_RUN = 13;
const MAX_DRY_RUNS = 250;
const CONCURRENT_DRY_RUNS = 4;
/** No dry run starts after this time. */
const DRY_RUNS_DEADLINE_MS = 20_000;
/** The limit for all requests about one pod. */
const DRY_RUN_TIMEOUT_MS = 15_000;
const MAX_MESSAGE_LENGTH = 300;
const NO_RIGHT_TEXT = 'this account may not create pods in a dry run';

export type DryRunResult =
  | { readonly outcome: 'admitted' }
  /** The quota is the apiserver's last check, so everything else has admitted the pod. */
  | { readonly outcome: 'quota-full' }
  | { readonly outcome: 'refused' | 'failed' | 'not-asked'; readonly because: string };

/** Never rejects. */
export async function dryRunReplacements(
  api: KubeApi,
  all: readonly ReplacedPods[],
): Promise<ReadonlyMap<ReplacedPods, DryRunResult>> {
  const runner = new DryRunner(api);
  const because = `holdfast sends at most ${MAX_DRY_RUNS} dry runs, within ${DRY_RUNS_DEADLINE_MS / 1000} s`;
  const results = new Map<ReplacedPods, DryRunResult>(
    all.map((one) => [one, { outcome: 'not-asked', because }]),
  );
  // If the limits cut the list short, the workloads that would lose the largest share of their pods have been asked about.
  const share = ({ pods, workload }: ReplacedPods): number => pods.length / workload.pods.length;
  const waiting = all.toSorted((one, other) => share(other) - share(one)).slice(0, MAX_DRY_RUNS);
  const untilMs = performance.now() + DRY_RUNS_DEADLINE_MS;
  const work = async (): Promise<void> => {
    for (let one = waiting.shift(); one && performance.now() < untilMs; one = waiting.shift())
      results.set(one, await runner.ask(one));
  };
  await Promise.all(Array.from({ length: CONCURRENT_DRY_RUNS }, work));
  return results;
}

class DryRunner {
  readonly #api: KubeApi;
  readonly #mask = createSecretMasker();
  readonly #mayCreatePods = new Map<string, Promise<boolean | undefined>>();
  #version: Promise<k8s.VersionInfo | undefined> | undefined;

  constructor(api: KubeApi) {
    this.#api = api;
  }

  async ask(replaced: ReplacedPods): Promise<DryRunResult> {
    const result = await withTimeout('the request', DRY_RUN_TIMEOUT_MS, this.#send(replaced)).catch(
      (thrown: unknown): DryRunResult => ({ outcome: 'failed', because: explainError(thrown) }),
    );
    if (!('because' in result)) return result;
    // A policy may quote the pod in its message, including the environment variables.
    const line = this.#mask(result.because).replaceAll(/\s+/g, ' ').trim();
    return { ...result, because: truncateMiddle(line, MAX_MESSAGE_LENGTH) };
  }

  async #send(replaced: ReplacedPods): Promise<DryRunResult> {
    const { namespace } = replaced.spec;
    const because = await this.#whyNotAllowed(namespace);
    if (because !== undefined) return { outcome: 'not-asked', because };
    const pod = await buildReplacement(this.#api, replaced);
    if (!pod) return { outcome: 'not-asked', because: 'the pod template for a dry run cannot be read' };
    return classify(await this.#api.request('POST', `/api/v1/namespaces/${namespace}/pods?dryRun=All`, pod));
  }

  /** The right is checked first, so that the audit log shows no denied attempt of a read-only account to create pods. */
  async #whyNotAllowed(namespace: string): Promise<string | undefined> {
    this.#version ??= requestJson<k8s.VersionInfo>(this.#api, 'GET', '/version').catch(
      ignoreHttpStatus(403, 404),
    );
    const isSupported = minorVersionOf((await this.#version)?.gitVersion ?? '') >= MIN_MINOR_WITH_DRY_RUN;
    if (!isSupported) return 'the apiserver is not known to support dry runs';
    const right = { verb: 'create', resource: 'pods', namespace };
    const mayCreate =
      this.#mayCreatePods.get(namespace) ?? hasPermission(this.#api, right).catch(ignoreHttpStatus(403, 404));
    this.#mayCreatePods.set(namespace, mayCreate);
    return (await mayCreate) ? undefined : NO_RIGHT_TEXT;
  }
}

/** Authorization, admission and quotas all answer with HTTP 403, so only the apiserver's message tells them apart. */
function classify(answer: KubeApiResponse): DryRunResult {
  const { status } = answer;
  if (status === 201) return { outcome: 'admitted' };
  const message = extractApiMessage(answer);
  // The name of a StatefulSet's pod is still taken, which the apiserver notices only after admission.
  if (status === 409 && /^pods "[^"]*" already exists/.test(message)) return { outcome: 'admitted' };
  if (/^admission webhook "[^"]*" does not support dry run/.test(message))
    return { outcome: 'not-asked', because: message };
  if (/^admission webhook "[^"]*" denied the request/.test(message))
    return { outcome: 'refused', because: message };
  const [, reason] = /^pods? (?:"[^"]*" )?is (?:forbidden|invalid): (.*)/is.exec(message) ?? [];
  if (reason === undefined || /^(status unknown for quota|not yet ready)/.test(reason))
    return { outcome: 'failed', because: describeApiResponse(answer) };
  if (/^User ".*" cannot create /.test(reason)) return { outcome: 'not-asked', because: NO_RIGHT_TEXT };
  return reason.startsWith('exceeded quota:')
    ? { outcome: 'quota-full' }
    : { outcome: 'refused', because: reason };
}
