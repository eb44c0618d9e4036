// Containers share the clock of this machine, so only a machine can show that its clock is changed and set right again.
import { expect, test } from 'vitest';
import { BOOT, commandsOf, makeMachine, onDisk } from './fault.ts';
import { runUntilPowerCut } from './machine.ts';

const MINUTE_S = 60;
/** Seconds since the boot, which a step does not change. */
const SINCE_BOOT = 'cut -d . -f 1 /proc/uptime';

test.each([-90, 90])('a clock can be changed by %i minutes, and is set right', async (minutes) => {
  const folder = await makeMachine();
  const injection = await commandsOf('clock-step', { seconds: minutes * MINUTE_S });
  const note = `echo $(($(date +%s) - $(${SINCE_BOOT}))) >> /run/clock`;
  const script = `mkdir -p /etc/systemd/system
${note}
{ ${injection}
} > /run/log 2>&1
${note}
${BOOT}
${note}
cat /run/clock`;
  const [before = NaN, during = NaN, after = NaN] = (await runUntilPowerCut(folder, onDisk(script)))
    .split('\n')
    .map(Number);
  expect(Math.round((during - before) / MINUTE_S)).toBe(minutes);
  expect(Math.abs(after - before)).toBeLessThan(MINUTE_S / 2);
});
