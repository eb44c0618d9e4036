// Builds the facts that show how far the measurement can be trusted, such as sampler delays, lost samples and CPU load.
import { count, percent, readableTime } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { recoveryWaits } from '../digest.ts';
import { type Block, facts } from './blocks.ts';

export function measurementQuality({ result, unreadableLines }: RunReport): Block {
  const { noise, overheadMs } = result;
  const known = (value: number | undefined): string =>
    value === undefined ? 'unknown' : readableTime(value);
  const cpu = Object.entries(noise.cpuShares).map(([name, share]) => `${name} ${percent(share)}`);
  const total = Object.values(noise.cpuShares).reduce((sum, share) => sum + share, 0);
  const otherCores = noise.otherWorkCoresMax?.toFixed(2);
  return facts(
    ['Delay of samples', `${known(noise.latenessMsP99)} (p99), ${known(noise.latenessMsMax)} (max)`],
    ['Lost samples', String(noise.lostSamples)],
    ['Longest stall of the sampler', known(noise.eventLoopStallMsMax)],
    [
      'CPU used by holdfast',
      cpu.length > 0 ? `${percent(total)} of one core (${cpu.join(', ')})` : undefined,
    ],
    ['CPU used by other processes', otherCores && `up to ${otherCores} cores`],
    [
      'Time beside fault and recovery',
      overheadMs === undefined ? undefined : `${readableTime(overheadMs)} per scenario (median)`,
    ],
    ['Recovery waited for', recoveryWaits(result)],
    ['Journal', unreadableLines > 0 ? `${count(unreadableLines, 'line')} could not be read` : undefined],
  );
}
