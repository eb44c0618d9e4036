// keepalived: the kernel refuses to start the check script. keepalived 2.2 logs that at every interval, and counts it as a success.
import { lintScriptStart } from '../../../../lint/keepalived/start.ts';
import { type Cause, VIP_DEPENDENT_SUBJECTS } from '../cause.ts';
import { CAUSES_IN_SCRIPT_TEXT, proveIdleCheck } from './stuck-holder.ts';

export const checkNeverRan: Cause = {
  name: 'check-never-ran',
  title: 'The health check never ran',
  explanation:
    'keepalived counts a script that cannot be started as a success. Its host then keeps the VIP, whatever fails there.',
  setting: 'check of keepalived',
  explains: VIP_DEPENDENT_SUBJECTS,
  consequences: [...CAUSES_IN_SCRIPT_TEXT, 'vip-does-not-move'],
  prove: (record, result) =>
    proveIdleCheck(record, result, 'cannot-start', (check, logged, { instance }) => {
      const [found] = instance.trackScripts.filter(({ name }) => name === check).flatMap(lintScriptStart);
      return found
        ? `On ${instance.host}, ${found.what}: ${found.remedy}`
        : `keepalived on ${instance.host} cannot start vrrp_script ${check} (${logged}). Begin the script with #! and an interpreter that the host has, and save it with LF line ends`;
    }),
};
