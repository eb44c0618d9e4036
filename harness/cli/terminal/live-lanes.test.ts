import { describe, expect, test } from 'vitest';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { LiveState } from '../../record/live-state.ts';
import { TerminalLiveView } from './live-lanes.ts';

/** The lanes after all events written up to this time. */
function seenUntil(untilMs: number, watched?: true): TerminalLiveView {
  const live = new LiveState();
  const lanes = new TerminalLiveView(live);
  for (const event of goodRun()) {
    const writtenMs = event.type === 'sample' ? event.atMs + event.durationMs : event.atMs;
    if (writtenMs > untilMs) continue;
    live.see(event);
    lanes.see(event.type === 'scenario.started' && watched ? { ...event, changedByOthers: watched } : event);
  }
  return lanes;
}

describe('the lanes of a running scenario', () => {
  test('show the VIP holder and the API response time before the fault', () => {
    const lines = seenUntil(MOMENTS.faultFromMs - 100).render(MOMENTS.faultFromMs - 100, 120);
    expect(lines.find((line) => line.startsWith(`VIP ${HOLDER}`))).toMatch(/█ {2}holder$/);
    expect(lines.find((line) => line.startsWith('API'))).toMatch(/responds in \d+ ms$/);
    expect(lines.some((line) => line.startsWith('fault'))).toBe(false);
  });

  test('show how long the API has been down and the fault active', () => {
    const nowMs = MOMENTS.faultToMs + 2_500;
    const lines = seenUntil(nowMs).render(nowMs, 120);
    expect(lines.find((line) => line.startsWith('API'))).toMatch(/·.*DOWN for [12]\.\d+ s$/);
    expect(lines.at(-1)).toMatch(new RegExp(`^fault: power-off on ${HOLDER} for 2\\.\\d+ s`));
  });

  test('show the new holder and no fault after healing', () => {
    const nowMs = MOMENTS.healedMs + 500;
    const lines = seenUntil(nowMs).render(nowMs, 120);
    expect(lines.find((line) => line.startsWith(`VIP ${SUCCESSOR}`))).toMatch(/holder$/);
    expect(lines.some((line) => line.startsWith('fault'))).toBe(false);
  });

  test('are all series if others change the cluster', () => {
    const nowMs = MOMENTS.faultToMs + 2_500;
    const lines = seenUntil(nowMs, true).render(nowMs, 120);
    expect(lines.find((line) => line.startsWith('api-vip-new '))).toMatch(/·.*DOWN for [12]\.\d+ s$/);
    expect(lines.find((line) => line.startsWith('control'))).toBeUndefined();
  });

  test('fit the terminal', () => {
    const lines = seenUntil(MOMENTS.faultToMs + 2_500).render(MOMENTS.faultToMs + 2_500, 60);
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(60);
  });
});
