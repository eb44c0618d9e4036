// Makes a cluster that the user's commands have built ready for holdfast's workload and probes.
import { kubernetesNodeHosts } from '../../domain/description.ts';
import { UsageError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import { fullImageName } from '../application/images.ts';
import { type ClusterCreationContext, firstMaster, kubectl } from '../build/context.ts';
import { GATEWAY_FOLDER } from './routes.ts';

interface Workload {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: {
    readonly template: {
      readonly spec: Partial<Record<'containers' | 'initContainers', { image: string }[]>>;
    };
  };
}

/** @throws UsageError if a host is no node, or has another name there */
export async function requireAllNodes(context: ClusterCreationContext): Promise<void> {
  const wanted = kubernetesNodeHosts(context.topology);
  const seen = { text: 'the API does not answer through its endpoint' };
  const listing = ['get', 'nodes', '--request-timeout=5s', '--output', 'jsonpath={.items[*].metadata.name}'];
  // kubeadm join can end before kubelet has registered the node.
  await waitFor('the nodes', { timeoutMs: 30_000, intervalMs: 500, signal: context.signal }, async () => {
    const nodes = (await kubectl(context, listing)).stdout.split(' ');
    const missing = wanted.map(({ name }) => name).filter((name) => !nodes.includes(name));
    seen.text = `it lacks ${missing.join(', ')}; its nodes are ${nodes.join(', ')}`;
    return missing.length === 0 ? { done: true } : { missing: seen.text };
  }).catch(() => {
    context.signal.throwIfAborted();
    throw new UsageError(`your commands left a cluster, but ${seen.text}`, {
      hint: 'let the commands join every host, and give each host of the topology the name of its node',
    });
  });
}

/**
 * Removes kubeadm's CoreDNS, which holdfast's replaces, and the workloads whose images the lab lacks, which would never be ready.
 * @returns a sentence about these workloads, if there are any
 */
export async function removeWhatCannotRun(context: ClusterCreationContext): Promise<readonly string[]> {
  const { signal } = context;
  const master = firstMaster(context);
  const [{ stdout: listed }, { stdout: images }] = await Promise.all([
    kubectl(context, [
      'get',
      'deployments,daemonsets,statefulsets,jobs',
      '--all-namespaces',
      '--output',
      'json',
    ]),
    master.run(['ctr', '--namespace', 'k8s.io', 'images', 'ls', '-q'], { signal }),
    master.run([`${GATEWAY_FOLDER}/adapt-addons`], { signal }),
  ]);
  const present = images.split('\n');
  const { items } = JSON.parse(listed) as { readonly items: readonly Workload[] };
  const lacking = items.filter(({ spec: { template } }) =>
    [...(template.spec.initContainers ?? []), ...(template.spec.containers ?? [])].some(
      ({ image }) => !present.includes(fullImageName(image)),
    ),
  );
  const objects = [
    ...lacking.map(({ kind, metadata }) => [metadata.namespace, `${kind}/${metadata.name}`] as const),
    // The pods go at once, because they have the label by which the next step finds holdfast's.
    [
      'kube-system',
      'services,deployments,replicasets,pods',
      '--selector=k8s-app=kube-dns',
      '--force',
    ] as const,
  ];
  await Promise.all(
    objects.map(([namespace, ...names]) =>
      kubectl(context, ['--namespace', namespace, 'delete', '--ignore-not-found', ...names]),
    ),
  );
  if (lacking.length === 0) return [];
  // Their webhooks and APIs would make other requests fail.
  await master.run(
    ['sh', '-c', REMOVE_EXTENSIONS_SCRIPT, 'sh', ...lacking.map(({ metadata }) => metadata.namespace)],
    { signal },
  );
  const names = lacking.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  return [`no ${names.join(', ')}, because application.images does not list their images`];
}

const REMOVE_EXTENSIONS_SCRIPT = `export KUBECONFIG=/etc/kubernetes/admin.conf
kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations,apiservices --output json |
  jq -r --args '.items[] | select([.spec.service.namespace, .webhooks[]?.clientConfig.service.namespace] | any(IN($ARGS.positional[])))
    | "\\(.kind)/\\(.metadata.name)"' "$@" | xargs -r kubectl delete`;
