// A program that runs a scenario whose body injects one fault and then throws. It gets its order as JSON on the command line,
// writes a journal like every scenario, and exits with 0 when the exception was recorded.
import type { FaultParams } from '../../../harness/faults/fault.ts';
import type { FaultName } from '../../../harness/faults/index.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { ClusterRecorder } from '../../../harness/measure/recorder/cluster-recorder.ts';
import type { TestbedDescriptor } from '../../../harness/domain/description.ts';
import { readRun } from '../../../harness/record/journal.ts';
import { startRun } from '../../../harness/run/experiment.ts';
import type { DeclaredFault } from '../../../harness/scenario/declared-faults.ts';
import { executeScenario } from '../../../harness/scenario/execute.ts';
import type { SafetyPolicy } from '../../../harness/scenario/safety/policy.ts';
import type { Target } from '../../../harness/scenario/targets.ts';
import { EnvironmentError, EXIT_CODES } from '../../../harness/util/errors.ts';

export interface ThrowingOrder {
  readonly lab: TestbedDescriptor;
  readonly safety: SafetyPolicy;
  readonly journal: string;
  readonly fault: FaultName;
  readonly target: Target;
  readonly params: FaultParams;
}

const THROWN_MESSAGE = 'thrown on purpose while the fault is active';

/** @returns whether the fault is unavailable here */
async function perform({
  lab: descriptor,
  safety,
  journal: path,
  fault,
  target,
  params,
}: ThrowingOrder): Promise<boolean> {
  const { journal, clock } = startRun(
    { id: 'throwing-body', journal: path },
    {
      seed: 1,
      command: 'npm run test:night -- undo',
      topology: descriptor.topology,
      profile: 'as it is',
      provider: descriptor.provider,
      plan: ['throwing-body'],
    },
  );
  let isUnavailable = false;
  const provider = await providerDefinition(descriptor.provider).open();
  const lab = await provider.attach(descriptor);
  const measuring = new ClusterRecorder({ testbed: lab, journal, clock });
  await executeScenario({
    name: 'throwing-body',
    iteration: 1,
    seed: 1,
    definition: {
      hypothesis: 'Faults are healed when the body throws.',
      faults: { testedFault: { fault, target, params } as DeclaredFault },
      losesQuorum: true,
      checks: [],
      probes: { only: ['api-vip-new'] },
      body: async ({ inject }) => {
        await inject('testedFault').catch((thrown: unknown) => {
          isUnavailable = thrown instanceof EnvironmentError;
          throw thrown;
        });
        throw new Error(THROWN_MESSAGE);
      },
    },
    testbed: lab,
    recorder: journal,
    measuring,
    clock,
    signal: new AbortController().signal,
    safety,
    processes: { holdfast: process.pid },
  });
  await measuring.stop();
  journal.close();
  return isUnavailable;
}

const order = JSON.parse(process.argv[2] ?? '{}') as ThrowingOrder;
const isUnavailable = await perform(order);
const { error = 'nothing was thrown' } = readRun(order.journal).scenarios.at(-1)?.finished ?? {};
process.stderr.write(`${error}\n`);
process.exit(
  isUnavailable ? EXIT_CODES.environment : error.includes(THROWN_MESSAGE) ? EXIT_CODES.pass : EXIT_CODES.fail,
);
