// Finds admission webhooks that can keep a cluster from recovering.
import type { LintFinding } from '../../model/finding.ts';
import type { RequiredWebhook } from '../../model/inspection.ts';

const SEEN_IN = [
  'https://github.com/cozystack/cozystack/issues/3125',
  'https://github.com/open-policy-agent/gatekeeper/issues/3183',
  'https://blog.jetstack.io/blog/gke-webhook-outage/',
];

export function lintWebhooks(webhooks: readonly RequiredWebhook[]): readonly LintFinding[] {
  return webhooks.map(({ where, blocks, service, isReady, isConditional }): LintFinding => {
    const isDown = isReady === false;
    const backend = service === undefined ? 'a server outside of the cluster' : `the service ${service}`;
    const unless = isConditional ? ', unless its matchConditions exclude them' : '';
    return {
      id: isDown ? 'webhook-without-backend' : 'webhook-blocks-recovery',
      severity: isDown ? 'mistake' : isConditional ? 'note' : 'weakness',
      where,
      what: isDown
        ? `${backend} of an admission webhook has no ready pod`
        : `an admission webhook (${backend}) has to answer before writes are accepted`,
      consequence: `${isDown ? 'the API rejects' : 'while it does not answer, the API rejects'} writes of ${blocks.join('; ')}${unless}`,
      remedy: isDown
        ? `start ${backend}, or, if writes may go unchecked until it runs, save and delete the webhook configuration`
        : 'if these objects may go unchecked, exclude them with its namespaceSelector or rules, or set failurePolicy: Ignore',
      seenIn: SEEN_IN,
    };
  });
}
