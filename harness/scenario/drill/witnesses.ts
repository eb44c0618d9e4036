// The objects with which a drill tries the cluster: a Secret and a watch from before the fault, and a DaemonSet afterwards.
import { randomBytes } from 'node:crypto';
import type { V1DaemonSet, V1Secret } from '@kubernetes/client-node';
import type { Cluster } from '../../cluster/cluster.ts';
import { kubernetesNodeHosts } from '../../domain/description.ts';
import { callTypedApi, describeApiResponse, ignoreHttpStatus, listPods } from '../../kube/calls.ts';
import { readStoredConfigMaps } from '../../kube/etcd-objects.ts';
import { RUN_NAMESPACE } from '../../kube/namespace.ts';
import { findCommonPauseImage } from '../../measure/recorder/new-pods.ts';
import { ledgerRecordsPath } from '../../measure/workload/ledger.ts';
import { newPodManifest } from '../../measure/workload/new-pod.ts';
import type { SecretAnswer, WatchView } from '../../record/events.ts';
import { briefErrorReason } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import { CacheWatcher } from './watcher.ts';

const { name: namespace } = RUN_NAMESPACE;
const DRILL_LABEL = 'holdfast.drill';
const DELIVERY_TIMEOUT_MS = 5_000;
const MISSING_KEY_FILE_SCRIPT = `path=$(sed -n 's/.*--encryption-provider-config=//p' /etc/kubernetes/manifests/kube-apiserver* 2> /dev/null | tr -d "\\"'")
[ -z "$path" ] || [ -e "$path" ] || echo "$path"`;

export class Witnesses {
  readonly #name = `holdfast-drill-${randomBytes(3).toString('hex')}`;
  readonly #content = randomBytes(12).toString('base64');
  readonly #watcher: CacheWatcher;
  #podImage: string | undefined;

  constructor(cluster: Cluster) {
    this.#watcher = new CacheWatcher(cluster, ledgerRecordsPath(namespace));
  }

  get secretKey(): string {
    return `/registry/secrets/${namespace}/${this.#name}`;
  }

  get #labels(): Record<string, string> {
    return { [DRILL_LABEL]: this.#name };
  }

  async plant({ patient: api }: Cluster): Promise<void> {
    const body = { metadata: { name: this.#name }, data: { content: this.#content } };
    await callTypedApi(api, ({ core }) => core.createNamespacedSecret({ namespace, body }));
    [this.#podImage] = await Promise.all([findCommonPauseImage(api), this.#watcher.start()]);
  }

  /** Asks every apiserver, because each has its own keys. */
  readSecret({ clients, testbed }: Cluster): Promise<readonly SecretAnswer[]> {
    const answers = clients.map(async ({ host, client }): Promise<SecretAnswer> => {
      try {
        const answer = await client.request('GET', `/api/v1/namespaces/${namespace}/secrets/${this.#name}`);
        const { status, body } = answer;
        if (status !== 200) return { host, status, problem: describeApiResponse(answer) };
        const isSame = (JSON.parse(body) as V1Secret).data?.['content'] === this.#content;
        return { host, status, problem: isSame ? undefined : 'it has another content' };
      } catch (thrown) {
        const found = await testbed
          .host(host)
          .run(['sh', '-c', MISSING_KEY_FILE_SCRIPT])
          .catch(() => undefined);
        const missingKeyFile = found?.stdout.trim() || undefined;
        return {
          host,
          missingKeyFile,
          problem: missingKeyFile ? `${missingKeyFile} does not exist` : briefErrorReason(thrown),
        };
      }
    });
    return Promise.all(answers);
  }

  /** @throws if the API takes no writes */
  async tryWatch(api: Cluster, signal: AbortSignal): Promise<WatchView> {
    const body = { metadata: { generateName: `${this.#name}-`, labels: this.#labels } };
    // An object that is deleted meanwhile leaves the cache before the new one arrives, because the list comes first.
    const cached = [...this.#watcher.names];
    const { objects } = await readStoredConfigMaps(api.testbed, namespace);
    const actual = new Set(objects.map(({ name }) => name));
    const { metadata } = await callTypedApi(api, ({ core }) =>
      core.createNamespacedConfigMap({ namespace, body }),
    );
    const seesChanges = await waitFor(
      'a change',
      { timeoutMs: DELIVERY_TIMEOUT_MS, intervalMs: 100, signal },
      () =>
        Promise.resolve(
          this.#watcher.names.has(metadata?.name ?? '') ? { done: true } : { missing: 'not delivered' },
        ),
    ).catch(() => false);
    const { names } = this.#watcher;
    return {
      seesChanges,
      staleObjects: cached.filter((name) => !actual.has(name) && names.has(name)).length,
    };
  }

  /**
   * A pod of a DaemonSet needs the controller-manager, the scheduler and the kubelet of its node.
   * @returns the nodes without a running pod so far, or undefined without an image
   * @throws if the API takes no writes
   */
  async tryPods(cluster: Cluster): Promise<readonly string[] | undefined> {
    const nodes = kubernetesNodeHosts(cluster.topology).map(({ name }) => name);
    if (this.#podImage === undefined) return undefined;
    const body = daemonSetOn(nodes, this.#podImage, { name: this.#name, labels: this.#labels });
    await callTypedApi(cluster, ({ apps }) => apps.createNamespacedDaemonSet({ namespace, body })).catch(
      ignoreHttpStatus(409),
    );
    const pods = await listPods(cluster, { namespace, labelSelector: `${DRILL_LABEL}=${this.#name}` });
    return nodes.filter(
      (node) => !pods.some(({ spec, status }) => spec?.nodeName === node && status?.phase === 'Running'),
    );
  }

  stopWatching(): void {
    this.#watcher.stop();
  }

  async remove({ patient: api }: Cluster): Promise<void> {
    const [name, labelSelector] = [this.#name, `${DRILL_LABEL}=${this.#name}`];
    await callTypedApi(api, async ({ core, apps }) => {
      await apps.deleteNamespacedDaemonSet({ namespace, name }).catch(ignoreHttpStatus(404));
      await core.deleteNamespacedSecret({ namespace, name }).catch(ignoreHttpStatus(404));
      await core.deleteCollectionNamespacedConfigMap({ namespace, labelSelector });
    });
  }
}

function daemonSetOn(
  nodes: readonly string[],
  image: string,
  metadata: { readonly name: string; readonly labels: Record<string, string> },
): V1DaemonSet {
  const { containers = [] } = newPodManifest('', { image, owner: { name: '', uid: '' } }).spec ?? {};
  const nodeSelectorTerms = nodes.map((node) => ({
    matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }],
  }));
  const spec = {
    containers,
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 0,
    tolerations: [{ operator: 'Exists' }],
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  };
  const { labels } = metadata;
  return { metadata, spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } } };
}
