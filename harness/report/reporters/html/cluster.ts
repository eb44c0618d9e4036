// Renders a small diagram of the cluster: its address, the control plane, and the other hosts.
import type { Description, HostPlan } from '../../../domain/description.ts';
import { pluralize } from '../../../util/text.ts';
import { html, type Html } from './markup.ts';

/** One line of the diagram shows at most this many hosts. */
const MAX_HOSTS_PER_TIER = 5;

const DIAGRAM_TIERS = [
  ['balancer', 'load balancer'],
  ['master', 'control plane'],
  ['node', 'workers'],
  ['etcd', 'etcd'],
] as const;

export function clusterDiagramHtml({ vip, hosts, cluster }: Description): Html {
  const { by } = cluster.vip;
  const address = cluster.endpointName ?? vip.address;
  const tierOf = ({ roles }: HostPlan): string | undefined =>
    DIAGRAM_TIERS.find(([role]) => roles.includes(role))?.[0];
  const tiers = DIAGRAM_TIERS.map(([role, title]) => ({
    title,
    own: hosts.filter((host) => tierOf(host) === role),
  }));
  return html`<figure class="cluster" aria-label="the cluster, with ${pluralize(hosts.length, 'host')}">
    <span>${by === 'other' ? 'endpoint' : 'VIP'}</span>
    <div><b class="address">${address}${by === 'other' ? '' : ` · ${by}`}</b></div>
    ${tiers
      .filter(({ own }) => own.length > 0)
      .map(
        ({ title, own }) =>
          html`<span>${title}</span>
            <div>
              ${own.slice(0, own.length > MAX_HOSTS_PER_TIER ? MAX_HOSTS_PER_TIER - 1 : MAX_HOSTS_PER_TIER).map((host) => hostBoxHtml(host, hosts))}
              ${own.length > MAX_HOSTS_PER_TIER ? html`<b>+${own.length - MAX_HOSTS_PER_TIER + 1}</b>` : undefined}
            </div>`,
      )}
  </figure>`;
}

function hostBoxHtml({ name, address, roles, zone }: HostPlan, all: readonly HostPlan[]): Html {
  const hasEtcd = roles.includes('etcd') && roles.length > 1;
  // Long host names, as cloud providers assign them, do not fit, so the last part of the address is shown instead.
  const isShort = all.every((host) => host.name.length <= 8);
  const label = isShort ? name : `.${address.split(/[.:]/).at(-1) ?? ''}`;
  return html`<b title="${[name, address, zone ?? []].flat().join(', ')}"
    >${label}${hasEtcd ? html`<small>etcd</small>` : undefined}</b
  >`;
}
