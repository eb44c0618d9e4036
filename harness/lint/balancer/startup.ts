// Reports configuration lines that prevent HAProxy or nginx from starting, at least in recent versions.
import type { BalancerFile, RejectedConfigLine } from '../../domain/balancer.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { fatalRule, noteRule, defineRuleSet, weaknessRule } from '../rule.ts';

export const BALANCER_STARTUP_RULES = defineRuleSet({
  subject: 'HAProxy and nginx',
  needs: ['balancers'],
  rules: {
    'balancer-does-not-start': fatalRule(
      'HAProxy or nginx refuses the file.',
      'Correct the line. haproxy -c and nginx -t confirm the result.',
    ),
    'balancer-outdated': weaknessRule('HAProxy 2.6 and newer refuse a line.', 'Change it before an upgrade.'),
    'balancer-file-unfinished': noteRule(
      'The file does not end with a line break.',
      'Add a line break at the end.',
    ),
    'balancer-needs-folder': noteRule(
      'The stats socket of HAProxy is in a folder below /run.',
      'Make sure that the package or tmpfiles.d creates that folder at each boot.',
    ),
  },
  check: ({ balancers, access }) =>
    balancers.flatMap((one) =>
      one.refusals
        // On a host, the folder most likely comes from the package.
        .filter(({ kind }) => kind !== 'needs-folder' || access === undefined)
        .map((refusal) => rejectedLineFinding(one, refusal)),
    ),
});

function rejectedLineFinding(
  { file, program }: BalancerFile,
  { line, what, remedy, kind }: RejectedConfigLine,
): LintFinding {
  const found = { where: `${file}:${line}`, what, remedy };
  switch (kind) {
    case 'outdated':
      return {
        id: 'balancer-outdated',
        severity: 'weakness',
        ...found,
        consequence: 'HAProxy 2.6 and newer reject the file and do not start',
      };
    case 'unfinished':
      // This is only a note, because the final line break is often lost when a file is copied, while the original has it.
      return {
        id: 'balancer-file-unfinished',
        severity: 'note',
        ...found,
        consequence: 'HAProxy 2.3 and newer take the file for truncated, and do not start',
      };
    case 'needs-folder':
      return {
        id: 'balancer-needs-folder',
        severity: 'note',
        ...found,
        consequence: 'HAProxy starts only if something creates that folder at each boot',
      };
    default:
      return {
        id: 'balancer-does-not-start',
        severity: 'mistake',
        ...found,
        consequence: `${program} rejects the file and does not start`,
      };
  }
}
