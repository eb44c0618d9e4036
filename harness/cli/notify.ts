// Sends the summary of a run to the URLs in holdfast.yaml.
import pRetry from 'p-retry';
import { countsTowardsVerdict, exitCodeOf } from '../judge/result/result.ts';
import { releaseOf, type RunReport } from '../report/report.ts';
import { overviewLines } from '../report/reporters/overview/text.ts';
import { getReportSections } from '../report/reporters/sections/run.ts';
import type { WebhookNotification } from '../run/options/settings-file.ts';
import { expandEnvVariables } from '../util/environment.ts';
import { asError } from '../util/errors.ts';
import { toSingleLine } from '../util/escape.ts';
import { fetchThroughProxy } from '../util/proxy.ts';

const NOTIFICATION_TIMEOUT_MS = 10_000;
const NOTIFICATION_RETRIES = 2;

/**
 * Sends the notifications that apply to the result of the run.
 * @returns one message for each notification that failed; the messages omit the URLs, which may be secret
 */
export async function sendNotifications(
  notifications: readonly WebhookNotification[],
  report: RunReport,
): Promise<readonly string[]> {
  const isProblem = exitCodeOf(report.result) !== 0 || getReportSections(report).overview.status === 'worse';
  const wanted = notifications.filter(({ when }) => when === 'always' || isProblem);
  const message = buildNotification(report);
  const sent = wanted.map(async ({ url, format }, index) => {
    const body = JSON.stringify(format === 'slack' ? { text: escapeSlack(message.text) } : message);
    try {
      await pRetry(() => postJson(expandEnvVariables(url), body), {
        retries: NOTIFICATION_RETRIES,
        minTimeout: 500,
      });
      return [];
    } catch (thrown) {
      return [`notification ${index + 1} (${format}) was not sent: ${asError(thrown).message}`];
    }
  });
  return (await Promise.all(sent)).flat();
}

async function postJson(url: string, body: string): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const signal = AbortSignal.timeout(NOTIFICATION_TIMEOUT_MS);
  const { ok, status } = await fetchThroughProxy(url, { method: 'POST', headers, body, signal }).catch(
    (thrown: unknown) => {
      const { message, cause } = asError(thrown);
      // p-retry does not retry after a TypeError, which fetch throws for network errors.
      throw new Error(cause === undefined ? message : asError(cause).message);
    },
  );
  if (!ok) throw new Error(`HTTP ${status}`);
}

/** Escapes a text for Slack, which would otherwise treat a name such as <!channel> as a command. */
function escapeSlack(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}

function buildNotification(report: RunReport): { readonly text: string } & Readonly<Record<string, unknown>> {
  const { run, verdict, cleanliness, scenarios } = report.result;
  const counted = scenarios.filter(countsTowardsVerdict);
  const job = ciJobUrl();
  const { overview } = getReportSections(report);
  return {
    text: [
      `*${overview.status.toUpperCase()}* ${overview.headline}`,
      overview.about,
      ...overviewLines(overview),
      ...(job === undefined ? [] : [job]),
    ]
      .map(toSingleLine)
      .join('\n'),
    verdict,
    cleanliness,
    cluster: run.topology,
    kubernetes: releaseOf(report.topology) ?? 'unknown',
    run: run.id,
    ...(job !== undefined && { job }),
    scenarios: counted.map(({ name, verdict: shown }) => ({ name, verdict: shown })),
  };
}

/** Returns the URL of the current CI job on GitHub or GitLab, or undefined elsewhere. */
function ciJobUrl(): string | undefined {
  const { CI_JOB_URL, GITHUB_SERVER_URL, GITHUB_REPOSITORY, GITHUB_RUN_ID } = process.env;
  if (CI_JOB_URL !== undefined) return CI_JOB_URL;
  return GITHUB_RUN_ID === undefined
    ? undefined
    : `${GITHUB_SERVER_URL ?? ''}/${GITHUB_REPOSITORY ?? ''}/actions/runs/${GITHUB_RUN_ID}`;
}
