// Gives Services of a lab a port on this machine. The observer opens the connections, and routes each cluster IP through one node, whose
// kube-proxy chooses the pod. A change of that route breaks the open connections, so it waits until there are none, or their path is lost.
import type { Duplex } from 'node:stream';
import type { V1Service } from '@kubernetes/client-node';
import { LOOPBACK_ADDRESS, type Relay, startRelay } from '../../../cluster/access/loopback.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import type { HostPlan } from '../../../domain/description.ts';
import { callTypedApi, ignoreHttpStatus } from '../../../kube/calls.ts';
import { HoldfastError, UsageError } from '../../../util/errors.ts';
import { bestGateway, type GatewayFault, isPathLost, isSwitchedOff, isTarget } from './gateway.ts';

const SERVICE_PATTERN = /^([a-z0-9-]+)(?:\.([a-z0-9-]+)(?:\.svc(?:\.cluster\.local)?)?)?(?::([a-z0-9-]+))?$/;

interface ServiceAddress {
  readonly address: string;
  readonly port: number;
}

interface Route {
  gateway: string | undefined;
  /** The connections through this gateway, including those that are being opened. */
  readonly connections: Set<{ stream?: Duplex }>;
}

export class ServiceRelays {
  readonly #cluster: Pick<Cluster, 'topology' | 'testbed' | 'clients'>;
  /** By the name that the test has used. The address changes if the Service is created again. */
  readonly #addresses = new Map<string, ServiceAddress>();
  readonly #relays = new Map<string, Relay>();
  /** By cluster IP. */
  readonly #routes = new Map<string, Route>();
  #best: HostPlan | undefined;
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor(cluster: Pick<Cluster, 'topology' | 'testbed' | 'clients'>) {
    this.#cluster = cluster;
    this.#best = bestGateway(cluster.topology, []);
  }

  /** @throws UsageError if the lab has no such Service or port */
  async url(service: string): Promise<string> {
    const known = this.#addresses.get(service);
    const found = await this.#find(service).catch((thrown: unknown) => {
      if (thrown instanceof UsageError || !known) throw thrown;
      return known;
    });
    return this.#change(async () => {
      await this.#routeTo(found.address);
      this.#addresses.set(service, found);
      const relay =
        this.#relays.get(service) ??
        (await startRelay(() => this.#dial(this.#addresses.get(service) ?? found)));
      this.#relays.set(service, relay);
      return `http://${LOOPBACK_ADDRESS}:${relay.port}`;
    });
  }

  /**
   * Leads new connections around these faults. Connections whose path is lost are closed, unless their node loses power: the client must then
   * notice the silence by itself.
   * @param faults the faults since the cluster was last steady
   * @returns the targets through which connections were open
   */
  avoid(faults: readonly GatewayFault[]): Promise<readonly string[]> {
    const { topology } = this.#cluster;
    return this.#change(async () => {
      this.#best = bestGateway(topology, faults);
      const hit = new Set<string>();
      for (const [address, { gateway = '', connections }] of this.#routes) {
        const isLost = isPathLost(topology, faults, gateway);
        if (connections.size > 0 && (isLost || isTarget(faults, gateway))) hit.add(gateway);
        const lost = isLost ? [...connections] : [];
        for (const connection of lost) connections.delete(connection);
        await this.#routeTo(address);
        if (!isSwitchedOff(faults, gateway)) for (const { stream } of lost) stream?.destroy();
      }
      return [...hit];
    });
  }

  close(): Promise<void> {
    return this.#change(async () => {
      for (const relay of this.#relays.values()) relay.close();
      const stdin = [...this.#routes.keys()].map((address) => `route delete ${address}\n`).join('');
      if (stdin !== '') await this.#cluster.testbed.observer.run(['ip', '-batch', '-'], { stdin });
    });
  }

  #change<T>(work: () => Promise<T>): Promise<T> {
    const changed = this.#lastChange.then(work);
    this.#lastChange = changed.catch(() => undefined);
    return changed;
  }

  async #dial({ address, port }: ServiceAddress): Promise<Duplex> {
    const connection: { stream?: Duplex } = {};
    const connections = await this.#change(async () =>
      (await this.#routeTo(address)).connections.add(connection),
    );
    try {
      connection.stream = await this.#cluster.testbed.observer.dial(address, port);
      return connection.stream.on('close', () => connections.delete(connection));
    } catch (thrown) {
      connections.delete(connection);
      throw thrown;
    }
  }

  /** Moves the route to the best gateway if no connection uses it. */
  async #routeTo(address: string): Promise<Route> {
    const route = this.#routes.get(address) ?? { gateway: undefined, connections: new Set() };
    const best = this.#best;
    if (best && best.name !== route.gateway && route.connections.size === 0) {
      await this.#cluster.testbed.observer.run(['ip', 'route', 'replace', address, 'via', best.address]);
      route.gateway = best.name;
      this.#routes.set(address, route);
    }
    return route;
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
