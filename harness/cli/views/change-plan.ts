// holdfast run --change --cluster: shows what to change on each host of an existing cluster, and what it would gain.
import type { ChangePlan } from '../../advise/change-plan.ts';
import { alignColumns } from '../terminal/outputs.ts';

export function renderChangePlan({ cluster, changes, hosts, advice, predicted }: ChangePlan): string {
  const blocks = hosts.map(({ host, file, lines, apply }) => {
    const rows = lines.map(({ block = '', now = '(not set)', then = '(remove it)' }) => [
      ...(block === '' ? [] : [`  ${block}:`]),
      `${block === '' ? '  ' : ''}${now}`,
      `→ ${then}`,
    ]);
    return `${host}: ${file}\n${alignColumns(rows).join('\n')}\n  then: ${apply}\n`;
  });
  const outages = predicted
    .filter(({ capability }) => capability === 'api')
    .map(({ scenario, before, after }) => [
      `  ${scenario}`,
      before === after ? `${before}, unchanged` : `${before}, then ${after}`,
    ]);
  return [
    `${changes.join(', ')} on ${cluster}: holdfast changes nothing there\n`,
    ...(blocks.length === 0 ? ['No host has to be changed.\n'] : blocks),
    ...advice.map((text) => `${text}\n`),
    ...(outages.length === 0
      ? []
      : [`Longest outages of the API that the design allows\n${alignColumns(outages).join('\n')}\n`]),
  ].join('\n');
}
