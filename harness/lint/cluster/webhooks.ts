// Finds admission webhooks that can keep a cluster from recovering.
import type { LintFinding } from '../../domain/finding.ts';
import type { RequiredWebhook } from '../../domain/inspection.ts';
import { valueIfRead } from '../../domain/snapshot.ts';
import { pluralize } from '../../util/text.ts';
import { mistakeRule, defineRuleSet, weaknessRule } from '../rule.ts';

export const WEBHOOK_RULES = defineRuleSet({
  subject: 'Admission webhooks',
  needs: ['webhooks'],
  rules: {
    'webhook-without-backend': mistakeRule(
      'A webhook with failurePolicy: Fail has no ready pod.',
      'Start its pods, or remove the webhook until they run.',
      { isBrokenNow: true },
    ),
    'webhook-on-one-node': weaknessRule(
      'All ready pods of a webhook with failurePolicy: Fail run on one node.',
      'Run two replicas or more, with an anti-affinity.',
    ),
    'webhook-blocks-recovery': weaknessRule(
      'A webhook with failurePolicy: Fail can block writes to nodes, leases, its own pods or pods in kube-system.',
      'Exclude these objects, or set failurePolicy: Ignore.',
    ),
  },
  check: ({ webhooks: { total, required }, nodes }) => ({
    findings: lintWebhooks(required, valueIfRead(nodes)?.length),
    checked: [pluralize(total, 'admission webhook')],
  }),
});

const WEBHOOK_INCIDENT_URLS = [
  'https://github.com/cozystack/cozystack/issues/3125',
  'https://github.com/open-policy-agent/gatekeeper/issues/3183',
  'https://blog.jetstack.io/blog/gke-webhook-outage/',
];

/** @param nodes the number of nodes in the cluster, if it is known */
export function lintWebhooks(webhooks: readonly RequiredWebhook[], nodes?: number): readonly LintFinding[] {
  return webhooks.flatMap(({ where, blocks, service, readyOn, isConditional }) => {
    const backend = service === undefined ? 'a server outside of the cluster' : `the service ${service}`;
    const writes = `${blocks.length > 0 ? `writes of ${blocks.join('; ')}` : 'new pods of applications'}${isConditional ? ', unless its matchConditions exclude them' : ''}`;
    const common = {
      where,
      severity: isConditional ? 'note' : 'weakness',
      seenIn: WEBHOOK_INCIDENT_URLS,
    } as const;
    if (readyOn?.length === 0) {
      return {
        ...common,
        id: 'webhook-without-backend',
        severity: 'mistake' as const,
        what: `${backend} of an admission webhook has no ready pod`,
        consequence: `the API rejects ${writes}`,
        remedy: `start ${backend}, or, if writes may go unchecked until it runs, save and delete the webhook configuration`,
      };
    }
    const [node, ...others] = new Set(readyOn);
    const onOneNode: LintFinding = {
      ...common,
      id: 'webhook-on-one-node',
      ...(node && (readyOn?.length ?? 0) > 1 && { crowdedNode: node }),
      what: `${backend} of an admission webhook runs on ${node ?? ''} alone`,
      consequence: `without that node, the API rejects ${writes}`,
      remedy: 'run two replicas or more, with a podAntiAffinity for kubernetes.io/hostname',
    };
    const blocksRecovery: LintFinding = {
      ...common,
      id: 'webhook-blocks-recovery',
      what: `an admission webhook (${backend}) has to answer before writes are accepted`,
      consequence: `while it does not answer, the API rejects ${writes}`,
      remedy:
        'if these objects may go unchecked, exclude them with its namespaceSelector or rules, or set failurePolicy: Ignore',
    };
    return [
      ...(blocks.length > 0 ? [blocksRecovery] : []),
      ...(node && others.length === 0 && nodes !== 1 ? [onOneNode] : []),
    ];
  });
}
