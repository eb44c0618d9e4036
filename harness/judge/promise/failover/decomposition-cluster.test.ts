import { describe, expect, test } from 'vitest';
import { decomposed, withFaultEffect } from '../../../../test/fixtures/runs/failover-runs.ts';
import { goodRun, MOMENTS, NODES } from '../../../../test/fixtures/runs/good-run.ts';
import type { JournalEvent, PodStateEvent } from '../../../record/events.ts';
import type { FailoverDecomposition } from '../../result/result.ts';

const [LOST, OTHER] = NODES;
const { faultToMs } = MOMENTS;
const NOT_READY = `node ${LOST} NotReady`;

describe('a failed node with workload', () => {
  test('becomes NotReady and has its pods rescheduled in time', () => {
    const { terms } = decomposed(nodeLost({ notReadyS: 43, movedS: 62, endS: 400 }));
    expect(termNamed(terms, NOT_READY)).toMatchObject({
      moment: { fromMs: faultToMs + 43_000, toMs: faultToMs + 43_000 },
      detail: 'Ready is Unknown (NodeStatusUnknown)',
    });
    expect(termNamed(terms, 'pods rescheduled')).toMatchObject({
      moment: { fromMs: faultToMs + 62_000 },
      sincePrevious: { lowerMs: 19_000, upperMs: 19_000 },
      detail: '3 pods ready elsewhere',
    });
  });

  test('may never have its pods rescheduled', () => {
    const never = decomposed(nodeLost({ notReadyS: 43, endS: 400 }));
    expect(termNamed(never.terms, 'pods rescheduled')).toMatchObject({
      moment: { fromMs: faultToMs + 400_000 },
      detail: '3 pods not ready elsewhere',
    });
    expect(termNamed(never.terms, 'pods rescheduled')?.moment).not.toHaveProperty('toMs');
  });

  test('may never become NotReady', () => {
    const { terms } = decomposed(nodeLost({ endS: 400 }));
    expect(termNamed(terms, NOT_READY)?.detail).toBe('it stayed Ready');
  });

  test('keeps its pods if the fault is short, and the reason is given', () => {
    const { terms } = decomposed(nodeLost({ notReadyS: 43, endS: 48 }));
    expect(termNamed(terms, 'pods rescheduled')).toEqual({
      name: 'pods rescheduled',
      detail: 'not seen: the fault stood for 48.0 s, and pods are moved 10.0 s after NotReady',
    });
  });

  test('is not seen when the cluster was not watched to the end', () => {
    const closed: JournalEvent = {
      type: 'cluster.watch',
      atMs: faultToMs + 20_000,
      host: 'any',
      change: 'closed',
    };
    const lost = nodeLost({ endS: 400 });
    const events = lost.toSpliced(
      lost.findIndex(({ type }) => type === 'scenario.finished'),
      0,
      closed,
    );
    const { terms } = decomposed(events);
    expect(termNamed(terms, NOT_READY)?.detail).toBe('not seen: the cluster was not watched');
  });
});

function termNamed(
  terms: FailoverDecomposition['terms'],
  name: string,
): FailoverDecomposition['terms'][number] | undefined {
  return terms.find((term) => term.name === name);
}

interface NodeFailure {
  /** Seconds after the fault. */
  readonly notReadyS?: number;
  readonly movedS?: number;
  readonly endS: number;
}

/** The first node is without power until the end of the record. The VIP does not move, and no samples fail. */
function nodeLost({ notReadyS, movedS, endS }: NodeFailure): JournalEvent[] {
  const unaffected = goodRun()
    .filter(({ type }) => type !== 'sample' && type !== 'fault.healed')
    .filter(({ type, atMs }) => type !== 'vip.address' || atMs <= faultToMs);
  const added: JournalEvent[] = [];
  if (notReadyS !== undefined) {
    const atMs = faultToMs + 1000 * notReadyS;
    added.push({ type: 'node', atMs, node: LOST, ready: 'Unknown', reason: 'NodeStatusUnknown' });
  }
  if (movedS !== undefined) added.push(...rescheduled(unaffected, faultToMs + 1000 * movedS));
  added.push({ type: 'note', atMs: faultToMs + 1000 * endS, text: 'the end' });
  return withFaultEffect({ hostsDown: [LOST] }, [...unaffected, ...added]);
}

/** Deletes each pod of the lost node and creates it on the other one. The last one is ready at `atMs`. */
function rescheduled(events: readonly JournalEvent[], atMs: number): JournalEvent[] {
  const pods = events.filter((event): event is PodStateEvent => event.type === 'pod' && event.node === LOST);
  return pods.flatMap((pod, index): JournalEvent[] => {
    const readyMs = atMs - 1000 * (pods.length - 1 - index);
    return [
      { ...pod, atMs: readyMs - 8_000, deleted: 'begun' },
      { ...pod, atMs: readyMs, pod: pod.pod.replace(/.$/, 'z'), node: OTHER },
    ];
  });
}
