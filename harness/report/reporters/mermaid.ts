// Renders the Mermaid files in diagrams/: the topology, a Gantt chart of the run, and a sequence diagram for each scenario.
import { type Description, type HostPlan } from '../../domain/description.ts';
import { endpointBalancerHosts, hasMovingVip } from '../../domain/endpoint.ts';
import { type RunResultFile, scenarioDisplayName } from '../../judge/result/result.ts';
import { escapeMermaid } from '../../util/escape.ts';
import type { RunReport, ScenarioReport } from '../report.ts';
import { formatScenarioTime } from './digest.ts';

/** A sequence diagram shows at most this many events, so that it stays readable. */
const MAX_DIAGRAM_EVENTS = 20;

/** Returns the Mermaid source of each diagram, keyed by its path within the run folder. */
export function renderMermaidDiagrams({ topology, result, scenarios }: RunReport): Record<string, string> {
  return {
    'diagrams/topology.mmd': topologyDiagram(topology),
    'diagrams/run.mmd': runGanttDiagram(result),
    ...Object.fromEntries(
      scenarios.map((scenario) => {
        const name = scenarioDisplayName(scenario.result).replaceAll(/[^\p{L}\p{N}_-]+/gu, '-');
        return [`diagrams/${name.replace(/-+$/, '')}.mmd`, sequenceDiagram(scenario)];
      }),
    ),
  };
}

export function topologyDiagram(topology: Description): string {
  const { hosts, vip, observer, keepalived } = topology;
  const hasVip = hasMovingVip(topology);
  const id = (host: { readonly address: string }): string => `h${host.address.replaceAll(/\W/g, '_')}`;
  const of = (role: HostPlan['roles'][number]): HostPlan[] =>
    hosts.filter(({ roles }) => roles.includes(role));
  const masters = of('master');
  const etcd = of('etcd');
  const box = (host: HostPlan): string => {
    const priority = host.priority === undefined || !hasVip ? '' : `<br/>priority ${host.priority}`;
    return `  ${id(host)}["${escapeMermaid(host.name)}<br/>${escapeMermaid(host.address)}<br/>${host.roles.join(', ')}${priority}"]`;
  };
  return [
    'flowchart TB',
    `  observer(["${escapeMermaid(observer.name)}<br/>${escapeMermaid(observer.address)}"])`,
    !hasVip
      ? `  vip{{"endpoint ${escapeMermaid(vip.address)}"}}`
      : `  vip{{"VIP ${escapeMermaid(vip.address)}/${vip.prefixLength}${keepalived ? `<br/>VRID ${keepalived.virtualRouterId}` : ''}"}}`,
    ...hosts.map(box),
    '  observer --> vip',
    ...endpointBalancerHosts(topology).map((host) => `  vip -.-> ${id(host)}`),
    ...of('balancer').flatMap((balancer) =>
      masters.flatMap((master) => (master === balancer ? [] : `  ${id(balancer)} --> ${id(master)}`)),
    ),
    ...masters.flatMap((master) => etcd.map((member) => `  ${id(master)} --> ${id(member)}`)),
    ...of('node').map((node) => `  ${id(node)} --> vip`),
    '',
  ].join('\n');
}

/** Renders the run as a Gantt chart. It includes scenarios that started but recorded nothing else. */
export function runGanttDiagram({ run, scenarios, provision }: RunResultFile): string {
  const firstMs = scenarios[0]?.startedAtMs ?? 0;
  const bar = (name: string, tag: string, fromMs: number, toMs: number): string =>
    `    ${escapeMermaid(name)} :${tag}${Math.round(fromMs)}, ${Math.round(Math.max(toMs, fromMs + 1))}`;
  return [
    'gantt',
    `  title Run ${run.id}`,
    '  dateFormat x',
    '  axisFormat %M:%S',
    ...(provision.totalMs > 0
      ? ['  section Setup', bar('cluster', '', Math.max(0, firstMs - provision.totalMs), firstMs)]
      : []),
    ...scenarios.flatMap((scenario) => [
      `  section ${escapeMermaid(scenarioDisplayName(scenario))}`,
      bar(
        scenario.verdict,
        scenario.verdict === 'pass' ? 'done, ' : 'crit, ',
        scenario.startedAtMs,
        scenario.finishedAtMs ?? scenario.startedAtMs,
      ),
      ...scenario.faults.flatMap(({ kind, injectedAtMs, healedAtMs }) =>
        injectedAtMs === undefined ? [] : [bar(kind, 'active, ', injectedAtMs, healedAtMs ?? injectedAtMs)],
      ),
    ]),
    '',
  ].join('\n');
}

/** Renders the events of a scenario as a sequence diagram, each event as a note over the host that it concerns. */
export function sequenceDiagram({ story, result }: ScenarioReport): string {
  const { vip, faults, name } = result;
  const targets = faults.flatMap(({ target }) => target.split(','));
  const movers = vip.moves.flatMap(({ from, to }) => [from, to]).filter((host) => host !== undefined);
  const hosts = [...new Set([...targets, ...movers])];
  const idOf = (host: string): string => `h${hosts.indexOf(host) + 1}`;
  const lines = story.slice(0, MAX_DIAGRAM_EVENTS).map((line) => {
    const concerned = hosts.find((host) => line.hosts?.includes(host));
    const text = escapeMermaid(`${formatScenarioTime(line.atMs, result)} ${line.text}`);
    return `  Note over ${concerned === undefined ? 'client' : idOf(concerned)}: ${text}`;
  });
  return [
    'sequenceDiagram',
    `  %% ${escapeMermaid(name)}`,
    '  participant client',
    ...hosts.map((host) => `  participant ${idOf(host)} as ${escapeMermaid(host)}`),
    ...lines,
    ...(story.length > MAX_DIAGRAM_EVENTS
      ? [`  Note over client: and ${story.length - MAX_DIAGRAM_EVENTS} more`]
      : []),
    '',
  ].join('\n');
}
