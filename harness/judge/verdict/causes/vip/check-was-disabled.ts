// keepalived: the check script is missing, not executable or not safe, or its user does not exist. keepalived starts without that check.
import { type Cause, VIP_DEPENDENT_SUBJECTS } from '../cause.ts';
import { CAUSES_IN_SCRIPT_TEXT, proveIdleCheck } from './stuck-holder.ts';

export const checkWasDisabled: Cause = {
  name: 'check-was-disabled',
  title: 'keepalived has disabled the health check',
  explanation:
    'keepalived starts without a script that it cannot find, may not execute or considers unsafe. Its host then keeps the VIP, whatever fails there.',
  setting: 'check of keepalived',
  explains: VIP_DEPENDENT_SUBJECTS,
  consequences: [...CAUSES_IN_SCRIPT_TEXT, 'vip-does-not-move'],
  prove: (record, result) =>
    proveIdleCheck(
      record,
      result,
      'disabled',
      (check, logged, { instance }) =>
        `keepalived on ${instance.host} does not run vrrp_script ${check} (${logged}). Define it before the instance, make its file executable and writable only by root, and set script_user to a user that exists`,
    ),
};
