// Finds the static pods of a running cluster that cannot restart without their registry.
import type { LintFinding } from '../../domain/finding.ts';
import { defineRuleSet, noteRule } from '../rule.ts';

export const STATIC_POD_RULES = defineRuleSet({
  subject: 'The next boot',
  needs: ['clients'],
  rules: {
    'static-pod-needs-registry': noteRule(
      'A static pod, such as kube-vip, keepalived or HAProxy, pulls its image at each start.',
      'Set imagePullPolicy: IfNotPresent.',
    ),
  },
  check: ({ clients: { pulling = [] } }) =>
    pulling.map(({ name, image }): LintFinding => ({
      id: 'static-pod-needs-registry',
      severity: 'note',
      where: name,
      what: `a static pod pulls ${image} at each start`,
      consequence: 'after a crash or a reboot, it starts only if the registry answers',
      remedy: 'set imagePullPolicy: IfNotPresent in its manifest, and name a version in the tag',
    })),
});
