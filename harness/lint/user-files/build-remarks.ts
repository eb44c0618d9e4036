// Turns the remarks of a lab's build into findings.
import type { BuildRemark } from '../../domain/build-remarks.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { defineRuleSet, mistakeRule, noteRule, weaknessRule } from '../rule.ts';

export const BUILD_REMARK_RULES = defineRuleSet({
  subject: 'A lab with your files',
  needs: ['buildRemarks'],
  rules: {
    'program-ignores-setting': mistakeRule(
      'keepalived or kubeadm starts, but reports that it cannot use a setting.',
      'Correct or remove the setting.',
    ),
    'program-warns': noteRule(
      'keepalived, HAProxy, nginx, kubeadm or systemd warns about a file.',
      'Read the warning.',
    ),
    'lab-adds-requirement': noteRule(
      "A file relies on a user, a path or a limit that the lab's hosts lack, so the lab has made up for it.",
      'Make sure that the hosts of production have it.',
    ),
    'not-back-after-boot': weaknessRule(
      'The cluster that your commands built did not come back when all its hosts booted from their saved disks.',
      'Let the commands enable every unit, and store every setting in a file.',
    ),
    'changed-by-boot': noteRule(
      'The cluster that your commands built has other settings or defects after a boot, so each run must build it again.',
      'Store every setting in a file, and restart each program after the last change of its files.',
    ),
  },
  check: ({ buildRemarks }) => buildRemarks.map(findingOfRemark),
});

function findingOfRemark({ kind, program, where, text }: BuildRemark): LintFinding {
  switch (kind) {
    case 'ignored':
      return {
        id: 'program-ignores-setting',
        severity: 'mistake',
        where,
        what: `${program} reports: ${text}`,
        consequence: `${program} starts, but without that setting`,
        remedy: /not found\/accessible/.test(text)
          ? 'correct the path of the script, or add the script to the files of the lab'
          : `correct or remove the setting; if only production's version of ${program} has it, accept this finding`,
      };
    case 'warning':
      return {
        id: 'program-warns',
        severity: 'note',
        where,
        what: `${program} warns: ${text}`,
        consequence: 'the lab was built regardless',
        remedy: 'check whether the warning matters in production',
      };
    case 'added':
      return {
        id: 'lab-adds-requirement',
        severity: 'note',
        where,
        what: `the lab has added ${text}`,
        consequence: `otherwise ${program} would not work here as your file intends`,
        remedy: 'make sure that the hosts of production have what the file relies on',
      };
    case 'not-back-after-boot':
      return {
        id: 'not-back-after-boot',
        severity: 'weakness',
        where,
        what: `the cluster did not come back from its saved disks: ${text}`,
        consequence: 'after a power cut of all hosts, production would need a repair too',
        remedy:
          'let the commands enable every unit, and store every setting in a file; the logs of that boot are in hosts/saved-disks',
      };
    case 'changed-by-boot':
      return {
        id: 'changed-by-boot',
        severity: 'note',
        where,
        what: `at a boot, the cluster ${text}`,
        consequence: 'its saved disks would test another cluster, so the lab was built again',
        remedy: 'store every setting in a file, and restart each program after the last change of its files',
      };
  }
}
