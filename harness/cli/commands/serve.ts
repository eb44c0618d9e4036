// holdfast serve: serves recorded runs on localhost.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { serveReports } from '../../report/serve.ts';
import { integerValueInRange } from '../../run/options/values.ts';
import { UsageError } from '../../util/errors.ts';
import { flagParser } from '../flags/options.ts';

const SERVE_HELP = `
The server listens on localhost only. Stop it with Ctrl-C.

Examples:
  holdfast serve
  holdfast serve --port 8080 --reports /var/lib/holdfast/reports`;

export function defineCommand(command: Command): void {
  command
    .option('--reports <dir>', 'directory with the recorded runs', 'reports')
    .option(
      '--port <n>',
      'port to listen on; 0 selects a free port',
      flagParser(integerValueInRange(0, 65_535)),
      0,
    )
    .addHelpText('after', SERVE_HELP)
    .action(async ({ reports, port }: { reports: string; port: number }) => {
      if (!existsSync(reports))
        throw new UsageError(`directory not found: ${reports}`, {
          hint: 'choose another one with --reports',
        });
      const served = await serveReports(reports, port);
      process.stdout.write(`${served.url}\n`);
      const ended = new AbortController();
      const end = (): void => ended.abort();
      process.once('SIGINT', end).once('SIGTERM', end);
      await once(ended.signal, 'abort');
      await served.close();
    });
}
