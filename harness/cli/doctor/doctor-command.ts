// holdfast doctor: prints whether this machine meets the requirements of holdfast.
import { jsonFlag } from '../flags/options.ts';
import type { Command } from 'commander';
import { type OutputFormat, printResult } from '../terminal/outputs.ts';
import { diagnose, doctorExitCode, renderRequirementChecks } from './doctor.ts';

export function defineCommand(command: Command): void {
  command
    .addOption(jsonFlag('print JSON: {"findings": [{requirement, state, detail, fix?, required}]}'))
    .addHelpText(
      'after',
      '\nExit code: 0 if this machine can run holdfast, 4 if a requirement is missing.' +
        '\n\nExamples:\n  holdfast doctor\n  holdfast doctor --json | jq ".findings[] | select(.state != \\"ok\\")"',
    )
    .action(async ({ output }: { output?: OutputFormat }) => {
      const findings = await diagnose();
      printResult(output, { findings }, renderRequirementChecks(findings));
      process.exitCode = doctorExitCode(findings);
    });
}
