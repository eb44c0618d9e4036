// Builds the facts that show how far the measurement can be trusted, such as sampler delays, lost samples and CPU load.
import { pluralize, formatPercent, formatRoundedTime } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { describeRecoveryWaits } from '../digest.ts';
import { type ReportBlock, factsBlock } from './blocks.ts';

export function measurementQuality({ result, unreadableLines }: RunReport): ReportBlock {
  const { noise, overheadMs } = result;
  const known = (value: number | undefined): string =>
    value === undefined ? 'unknown' : formatRoundedTime(value);
  const cpu = Object.entries(noise.cpuShares).map(([name, share]) => `${name} ${formatPercent(share)}`);
  const total = Object.values(noise.cpuShares).reduce((sum, share) => sum + share, 0);
  const otherCores = noise.otherWorkCoresMax?.toFixed(2);
  return factsBlock(
    ['Delay of samples', `${known(noise.latenessMsP99)} (p99), ${known(noise.latenessMsMax)} (max)`],
    ['Lost samples', String(noise.lostSamples)],
    ['Longest stall of the sampler', known(noise.eventLoopStallMsMax)],
    [
      'CPU used by holdfast',
      cpu.length > 0 ? `${formatPercent(total)} of one core (${cpu.join(', ')})` : undefined,
    ],
    ['CPU used by other processes', otherCores && `up to ${otherCores} cores`],
    [
      'Time beside fault and recovery',
      overheadMs === undefined ? undefined : `${formatRoundedTime(overheadMs)} per scenario (median)`,
    ],
    ['Recovery waited for', describeRecoveryWaits(result)],
    ['Journal', unreadableLines > 0 ? `${pluralize(unreadableLines, 'line')} could not be read` : undefined],
  );
}
