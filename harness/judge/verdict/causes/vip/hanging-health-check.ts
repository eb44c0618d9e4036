// keepalived: a host keeps the VIP longer if its apiserver hangs than if its apiserver is dead.
//
// A dead apiserver refuses the health check's connection immediately. A hanging apiserver accepts the connection, and the check runs until
// its timeout, which defaults to its interval. keepalived starts no other check meanwhile (keepalived.conf(5), vrrp_script;
// vrrp_script_thread).
import type { ScenarioRecord } from '../../../../record/events.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import { type Cause, apiClientSamples, VIP_DEPENDENT_SUBJECTS } from '../cause.ts';
import { fasterHealthCheckRemedy, slowHealthCheck } from './slow-health-check.ts';

export const hangingHealthCheck: Cause = {
  name: 'hanging-health-check',
  title: 'The health check waits for an apiserver that hangs',
  explanation:
    'An apiserver that hangs accepts connections but does not answer. Each health check then lasts until its timeout, and clients are sent to that host until enough checks have failed.',
  consequences: ['slow-health-check'],
  setting: 'check of keepalived',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const slow = slowHealthCheck.prove(record, result);
    const [stopped, lowered, ...rest] = slow?.steps ?? [];
    if (!slow || !stopped || !lowered || !isApiserverHanging(record, stopped.atMs, lowered.atMs))
      return undefined;
    const [holder] = vipHoldersAt(record, stopped.atMs);
    const remedy =
      holder === undefined
        ? undefined
        : fasterHealthCheckRemedy(record, { from: holder, movedMs: stopped.atMs }, 'paused');
    if (remedy === undefined) return undefined;
    const text = `the apiserver on ${holder}, which has the VIP, accepts connections but does not answer`;
    return { ...slow, steps: [{ ...stopped, text }, lowered, ...rest], remedy };
  },
};

/** Whether every API request in that time connected and then timed out. */
function isApiserverHanging(record: ScenarioRecord, fromMs: number, untilMs: number): boolean {
  const asked = apiClientSamples(record).filter(({ atMs }) => atMs >= fromMs && atMs < untilMs);
  return (
    asked.length > 0 &&
    asked.every(({ failure, connectMs }) => failure === 'timeout' && connectMs !== undefined)
  );
}
