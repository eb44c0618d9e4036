// Reports check scripts that keepalived cannot start.
import { programOfCommand } from '../../config/keepalived/keepalived-scripts.ts';
import { BYTE_ORDER_MARK_REMEDY } from '../../config/user-file.ts';
import type { LintFinding } from '../../domain/finding.ts';
import type { ScriptStartProblem, TrackScript } from '../../domain/vrrp.ts';

const CRLF_TEXTS = ['has Windows line ends (CRLF)', 'save the file with LF line ends'] as const;
const TEXTS_BY_PROBLEM: Readonly<Record<ScriptStartProblem, readonly [what: string, remedy: string]>> = {
  'not executable': ['is not executable', 'make it executable: chmod +x, or git update-index --chmod=+x'],
  'carriage return': CRLF_TEXTS,
  'carriage return in argument': CRLF_TEXTS,
  'byte order mark': ['begins with a byte order mark', BYTE_ORDER_MARK_REMEDY],
  'no interpreter': ['does not begin with #!', 'add the first line #!/bin/sh'],
};

/** keepalived 2.2 disables a script without an executable bit. If the kernel refuses to start a script, keepalived counts a success. */
export function lintScriptStart({ name, command, cannotStart }: TrackScript): Omit<LintFinding, 'where'>[] {
  if (cannotStart === undefined) return [];
  const [what, remedy] = TEXTS_BY_PROBLEM[cannotStart];
  return [
    {
      id: 'check-cannot-start',
      severity: 'mistake',
      about: { programs: ['keepalived'], text: programOfCommand(command) },
      what: `${programOfCommand(command)} ${what}, so vrrp_script ${name} never runs`,
      consequence:
        cannotStart === 'carriage return in argument'
          ? 'its interpreter rejects the first line, so the check fails on every host'
          : 'the check never fails, and the VIP stays on a host that does not serve clients',
      remedy,
    },
  ];
}
