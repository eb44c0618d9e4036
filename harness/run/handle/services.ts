// Gives Services of a lab a port on this machine. The observer opens the connections, and routes each cluster IP through one node, whose
// kube-proxy chooses the pod.
import type { Duplex } from 'node:stream';
import type { V1Service } from '@kubernetes/client-node';
import { LOOPBACK_ADDRESS, type Relay, startRelay } from '../../cluster/access/loopback.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { callTypedApi, ignoreHttpStatus } from '../../kube/calls.ts';
import { HoldfastError, UsageError } from '../../util/errors.ts';

const SERVICE_PATTERN = /^([a-z0-9-]+)(?:\.([a-z0-9-]+)(?:\.svc(?:\.cluster\.local)?)?)?(?::([a-z0-9-]+))?$/;

interface ServiceAddress {
  readonly address: string;
  readonly port: number;
}

export class ServiceRelays {
  readonly #cluster: Pick<Cluster, 'topology' | 'testbed' | 'clients'>;
  /** By the name that the test has used. The address changes if the Service is created again. */
  readonly #addresses = new Map<string, ServiceAddress>();
  readonly #relays = new Map<string, Relay>();
  /** Workers come first, because most faults hit the control plane. */
  readonly #nodes: readonly HostPlan[];
  #gateway: HostPlan | undefined;
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor(cluster: Pick<Cluster, 'topology' | 'testbed' | 'clients'>) {
    this.#cluster = cluster;
    const [workers, masters] = [
      hostsWithRole(cluster.topology, 'node'),
      hostsWithRole(cluster.topology, 'master'),
    ];
    this.#nodes = [...workers.toReversed(), ...masters.toReversed()];
    this.#gateway = this.#nodes[0];
  }

  /** @throws UsageError if the lab has no such Service or port */
  async url(service: string): Promise<string> {
    const known = this.#addresses.get(service);
    const found = await this.#find(service).catch((thrown: unknown) => {
      if (thrown instanceof UsageError || !known) throw thrown;
      return known;
    });
    return this.#change(async () => {
      if (found.address !== known?.address) await this.#route([found]);
      this.#addresses.set(service, found);
      const dial = (): Promise<Duplex> => {
        const { address, port } = this.#addresses.get(service) ?? found;
        return this.#cluster.testbed.observer.dial(address, port);
      };
      const relay = this.#relays.get(service) ?? (await startRelay(dial));
      this.#relays.set(service, relay);
      return `http://${LOOPBACK_ADDRESS}:${relay.port}`;
    });
  }

  /**
   * Moves the routes to another node if they lead through one of these hosts. Open connections cannot move, so they are closed, unless the
   * node loses power: the client must then notice the silence by itself.
   * @param off the hosts that the fault switches off
   */
  avoid(hosts: ReadonlySet<string>, off: readonly string[]): Promise<void> {
    return this.#change(async () => {
      const other = this.#nodes.find(({ name }) => !hosts.has(name));
      const former = this.#gateway?.name ?? '';
      if (!other || !hosts.has(former)) return;
      this.#gateway = other;
      await this.#route([...this.#addresses.values()]);
      if (off.includes(former)) return;
      for (const relay of this.#relays.values()) relay.dropConnections();
    });
  }

  close(): Promise<void> {
    return this.#change(async () => {
      for (const relay of this.#relays.values()) relay.close();
      await this.#changeRoutes([...this.#addresses.values()], (address) => `delete ${address}`);
    });
  }

  #change<T>(work: () => Promise<T>): Promise<T> {
    const changed = this.#lastChange.then(work);
    this.#lastChange = changed.catch(() => undefined);
    return changed;
  }

  #route(services: readonly ServiceAddress[]): Promise<void> {
    return this.#changeRoutes(
      services,
      (address) => `replace ${address} via ${this.#gateway?.address ?? ''}`,
    );
  }

  async #changeRoutes(
    services: readonly ServiceAddress[],
    change: (address: string) => string,
  ): Promise<void> {
    const lines = new Set(services.map(({ address }) => `route ${change(address)}\n`));
    if (lines.size > 0)
      await this.#cluster.testbed.observer.run(['ip', '-batch', '-'], { stdin: [...lines].join('') });
  }

  async #find(service: string): Promise<ServiceAddress> {
    const [, name, namespace = 'default', port] = SERVICE_PATTERN.exec(service) ?? [];
    if (typeof service !== 'string' || name === undefined)
      throw new UsageError(
        `url(): expected a Service such as checkout.shop:80, not ${JSON.stringify(service)}`,
      );
    // All apiservers are asked at once. A wait for one that is off would outlast the failover that the test wants to see.
    const answers = this.#cluster.clients.map(({ client }) =>
      callTypedApi(client, ({ core }) => core.readNamespacedService({ namespace, name })).catch(
        ignoreHttpStatus(404),
      ),
    );
    const found = await Promise.any(answers).catch((cause: unknown) => {
      throw new HoldfastError(`url(): no apiserver answers for the Service ${service}`, {
        cause,
        hint: 'call url() before the fault',
      });
    });
    if (found) return addressOfService(found, service, port);
    throw new UsageError(`url(): the lab has no Service ${name} in the namespace ${namespace}`, {
      hint: 'write <name>.<namespace>:<port>, and add the Service to the application of the topology',
    });
  }
}

/** @param wanted the number or the name of a port; undefined for the only port */
export function addressOfService(
  { spec }: V1Service,
  service: string,
  wanted: string | undefined,
): ServiceAddress {
  const address = spec?.clusterIP;
  if (!address || address === 'None')
    throw new UsageError(`url(): the Service ${service} has no cluster IP`, {
      hint: 'add a Service of the type ClusterIP',
    });
  const ports = (spec.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  const [match, second] = ports.filter(
    ({ name, port }) => wanted === undefined || [name, String(port)].includes(wanted),
  );
  if (match && !second) return { address, port: match.port };
  const known = ports.map(({ port }) => port).join(', ') || 'none';
  throw new UsageError(`url(): ${service} does not name one TCP port of its Service, which has ${known}`);
}
