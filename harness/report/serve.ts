// Serves recorded runs on the loopback interface: the files of one folder, and an index of all runs.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import sirv from 'sirv';
import { asError, EnvironmentError, explainError } from '../util/errors.ts';
import { readBaselinesOrEmpty } from './baseline-file.ts';
import { readRunHistory } from './history.ts';
import { buildPageAssets } from './page-assets.ts';
import { renderIndexPage } from './trend/index-page.ts';

const LOOPBACK_ADDRESS = '127.0.0.1';
/** The pages contain output of other programs, so this policy forbids them to load anything from elsewhere. */
const SECURITY_HEADERS = {
  'Content-Security-Policy':
    "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:; connect-src 'self'",
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
} as const;

export interface RunningReportServer {
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Serves a folder of runs until `close` is called.
 * @param port the port to listen on, or 0 for any free port
 * @throws EnvironmentError if the port is in use
 */
export async function serveReports(reports: string, port: number): Promise<RunningReportServer> {
  const assets = buildPageAssets();
  const index = async (): Promise<string> => {
    const history = readRunHistory(reports);
    const baselines = readBaselinesOrEmpty(history.listed.at(-1));
    return renderIndexPage(history, { style: (await assets).style, baselines });
  };
  return serveFolder(reports, port, ({ url }, response) => {
    if (!['/', '/index.html'].includes(url?.split('?')[0] ?? '')) return false;
    index().then(
      (page) => sendPage(response, page),
      (thrown: unknown) => response.writeHead(500).end(explainError(asError(thrown))),
    );
    return true;
  });
}

/**
 * Serves the files of a folder on the loopback interface only.
 * @param port the port to listen on, or 0 for any free port
 * @param answer a handler that returns true if it has answered the request; otherwise the request is served from the folder
 * @throws EnvironmentError if the port is in use
 */
export async function serveFolder(
  folder: string,
  port: number,
  answer: (request: IncomingMessage, response: ServerResponse) => boolean,
): Promise<RunningReportServer> {
  const files = sirv(folder, { dev: true, dotfiles: false, etag: false });
  const server = createServer((request, response) => {
    for (const [name, value] of Object.entries(SECURITY_HEADERS)) response.setHeader(name, value);
    if (request.method !== 'GET' && request.method !== 'HEAD') response.writeHead(405).end();
    else if (!answer(request, response))
      files(request, response, () => void response.writeHead(404).end('file not found'));
  });
  try {
    await once(server.listen(port, LOOPBACK_ADDRESS), 'listening');
  } catch (thrown) {
    throw new EnvironmentError(`cannot listen on ${LOOPBACK_ADDRESS}:${port}`, {
      hint: 'choose another port with --port',
      cause: asError(thrown),
    });
  }
  const address = server.address();
  return {
    url: `http://${LOOPBACK_ADDRESS}:${typeof address === 'object' && address ? address.port : port}/`,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

export function sendPage(response: ServerResponse, page: string): void {
  response.writeHead(200, { 'Content-Type': 'text/html;charset=utf-8' }).end(page);
}
