// Words a regression for readers of the report and of the trend, without the IDs of checks.
import { withoutFullStop } from '../../util/text.ts';
import { plainTime } from '../reporters/overview/words.ts';
import type { TrendMeasure } from './measures.ts';
import type { Beginning, Regression } from './summary.ts';

const COMMIT_LENGTH = 8;

const MEASURE_WORDS: Readonly<Partial<Record<TrendMeasure, string>>> = {
  'API write outage': 'outage of API writes',
  'API read outage': 'outage of API reads',
  'service outage': 'outage of the sample app',
  'own probe outage': 'outage of your application',
  'time down': 'total downtime of the API',
};

export function measureWords(measure: TrendMeasure): string {
  return MEASURE_WORDS[measure] ?? measure;
}

/**
 * Returns a clause such as "the API outage in power-off-vip-holder grew from 4.1 s to 7.7 s".
 * @param place the words that follow the measure, with a leading space
 * @param name the name of the scenario for the reader
 */
export function describeRegression(
  regression: Regression,
  place = ` in ${regression.scenario ?? ''}`,
  name = regression.scenario ?? '',
): string {
  const { kind, measure = 'API outage', referenceMs = 0, latestMs = 0, hadFailed, text } = regression;
  switch (kind) {
    case 'data':
      return `${name} loses or damages data`;
    case 'failure':
      return `${name} ${hadFailed ? 'fails in a new way' : 'used to pass, and now fails'}`;
    case 'time':
      return `the ${measureWords(measure)}${place} grew from ${plainTime(referenceMs)} to ${plainTime(latestMs)}`;
    case 'design':
      return withoutFullStop(text.replace(/^The/, 'the'));
    case 'finding':
      return `your files have a defect: ${text.replace(/ \([\w-]+\)\.$/, '')}`;
  }
}

/** Returns a sentence such as "It began on 2027-01-10, with commit 3f786850; the last good commit is 9a0364b9." */
export function describeBeginning({ startedAt, commit, goodCommit }: Beginning, isThisRun = false): string {
  const began = `It began ${isThisRun ? 'in this run' : `on ${startedAt.slice(0, 10)}`}`;
  if (commit === undefined) return `${began}.`;
  const [bad, good] = [commit.slice(0, COMMIT_LENGTH), goodCommit?.slice(0, COMMIT_LENGTH)];
  if (bad === good) return `${began}, although commit ${bad} had passed before.`;
  return `${began}, with commit ${bad}${good === undefined ? '' : `; the last good commit is ${good}`}.`;
}
