// This fault takes a host and its disk away for good. Only the repair of a drill can make up for it.
import type { Evidence } from '../../record/events.ts';
import { type Fault, type FaultCall, checkEachTarget } from '../fault.ts';
import { checkPowerState } from '../undo/out-of-band.ts';
import { cutPower } from './power-cut.ts';

export const destroyHost = {
  name: 'destroy-host',
  summary:
    'Cuts the power of a host and deletes its disk. It is only for drills, and healing does not undo it.',
  parameters: {
    replaced: { summary: 'a blank machine then stands at the address of the host', default: false },
  },

  effect: ({ targets }) => ({ hostsDown: targets, isForGood: true }),

  unavailable: ({ testbed, targets }) =>
    Promise.resolve(
      targets.every((target) => 'wipe' in testbed.power(target)) ? undefined : 'it needs a lab of containers',
    ),

  outside: ({ targets, params }) =>
    targets.map((host) => ({
      host,
      inject: `power off, and delete the disk${params['replaced'] === true ? '; then boot a blank machine' : ''}`,
      undo: 'none',
    })),

  async inject(call) {
    const { testbed, id, targets, params } = call;
    const cut = await cutPower(call);
    await testbed.watchdog.disarm(id);
    await Promise.all(
      targets.map(async (target) => {
        await testbed.power(target).wipe?.();
        if (params['replaced'] === true) await testbed.power(target).on();
      }),
    );
    return cut;
  },

  evidence: (call) =>
    checkEachTarget(call.params['replaced'] === true ? checkBlank : checkPowerState('off'))(call),

  heal: ({ testbed, id }) => testbed.watchdog.disarm(id),
} as const satisfies Fault;

async function checkBlank({ testbed }: FaultCall, target: string): Promise<Evidence> {
  const script = 'find /etc/kubernetes /var/lib/etcd /var/lib/kubelet -type f 2> /dev/null | wc -l';
  const files = Number((await testbed.host(target).run(['sh', '-c', script])).stdout);
  return {
    witness: `disk of ${target}`,
    holds: files === 0,
    detail: `${files} files of Kubernetes and etcd`,
  };
}
