// How soon the others notice depends on when in its advert cycle the VIP holder fails. This finds the worst moment.
import { scenario } from '../harness/index.ts';

const PHASES = 6;
/** Assumed duration of the first injection; later ones use the measured value. */
const LEAD_MS = 400;

export default scenario({
  hypothesis:
    'No matter when in its advert cycle the VIP holder is cut off, another control-plane node takes over the ' +
    'VIP within the promised time; the worst case, just after an advert, takes one advert interval longer ' +
    'than the best.',
  // The body finds the VIP holder itself, because it has to know its advert cycle before the fault.
  faults: { isolation: { fault: 'isolate-host', oneOf: 'vip-hosts' } },
  needs: ['vrrp'],
  checks: ['vip-moved-within-budget'],
  bodyTimeoutMs: 300_000,
  order: [{ inject: 'isolation' }],
  async body({ cluster, hosts, inject, note, observe, sinceAdvertMs, steadyAgain, vipLeaves }) {
    const intervalMs = 1000 * cluster.topology.keepalived.advertIntervalS;
    let leadMs = LEAD_MS;
    for (let phase = 0; phase < PHASES; phase += 1) {
      const [holder = ''] = await hosts('vip-holder');
      const wantedMs = ((phase + 0.5) / PHASES) * intervalMs;
      const sinceMs = sinceAdvertMs(holder);
      if (sinceMs === undefined)
        note(
          `no adverts of ${holder} reach the observer, as with unicast_peer, so the moment is left to chance`,
        );
      const effectAtMs = (sinceMs ?? 0) + leadMs;
      await observe((((wantedMs - effectAtMs) % intervalMs) + intervalMs) % intervalMs);
      const isolation = await inject('isolation', holder);
      leadMs = isolation.leadMs;
      await vipLeaves([holder], 8_000);
      await observe(500);
      await isolation.heal();
      await steadyAgain(60_000);
    }
  },
});
