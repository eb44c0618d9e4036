// holdfast bundle: checks the packages and images that users supply for a Kubernetes v1.4.5 lab.
import { type Command, Option } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';
import { type BundleIssue, findBundleIssues } from '../../lab/v1.4.5/bundle/compare.ts';
import { type BundleContents, readBundle } from '../../lab/v1.4.5/bundle/contents.ts';
import { deviationsFromLock, readBundleLock, writeBundleLock } from '../../lab/v1.4.5/bundle/lock.ts';
import { V145_VERSION } from '../../lab/v1.4.5/plan/names.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { pluralize } from '../../util/text.ts';
import { jsonFlag } from '../flags/options.ts';
import { printResult, type ProgressFlags } from '../terminal/outputs.ts';

interface BundleFlags extends ProgressFlags {
  readonly replace?: true;
}

/** The JSON output of `holdfast bundle verify`. */
export interface BundleReport {
  readonly profile: string;
  /** Whether the bundle is complete and correct, and matches its lock file if there is one. */
  readonly sound: boolean;
  readonly findings: readonly BundleIssue[];
  readonly lock: 'none' | 'same' | 'differs';
  readonly deviations: readonly string[];
}

const BUNDLE_LAYOUT_HELP = `
Contents of a bundle directory for v1.4.5:
  k8s-v1.4.5-rpms.tar.gz                           five rpms; or a directory k8s-v1.4.5-rpms
  docker-engine-1.12.4-1.el7.centos.x86_64.rpm
  kubernates-v1.4.5-images.tar.gz                  eleven image archives; or a directory kubernates-v1.4.5-images
  network/*.yaml, network/*.tar                    manifests and images of the pod network

Exit code: 0 if the bundle is valid, 3 if files are missing, wrong, damaged or unsafe. The bundle is not modified.`;

export function defineCommand(bundle: Command): void {
  const command = (name: string, description: string, help: string): Command =>
    bundle
      .command(name)
      .description(description)
      .argument('<dir>', 'bundle directory')
      // Only one profile uses a bundle, so the flag is optional and hidden.
      .addOption(new Option('--profile <name>').choices([V145_VERSION]).hideHelp())
      .addHelpText('after', help);
  command(
    'verify',
    'check for missing and wrong files, and compare checksums with bundle.lock.json',
    `${BUNDLE_LAYOUT_HELP}\n\nExamples:\n  holdfast bundle verify ~/v1.4.5\n  holdfast bundle verify ~/v1.4.5 --json | jq -r '.findings[] | select(.kind == "missing") | .item'`,
  )
    .addOption(jsonFlag('print JSON: {profile, sound, findings, lock, deviations}'))
    .action(verifyBundle);
  command(
    'lock',
    'write the checksums of a complete bundle to bundle.lock.json',
    '\nExamples:\n  holdfast bundle lock ~/v1.4.5\n  holdfast bundle lock ~/v1.4.5 --replace      accept changed files',
  )
    .option('--replace', 'replace a lock file that has different checksums')
    .addOption(jsonFlag('print JSON: {file, files: [{path, sizeBytes, sha256}]}'))
    .action(lockBundle);
  command(
    'inspect',
    'list the packages, images and manifests in a bundle',
    '\nExamples:\n  holdfast bundle inspect ~/v1.4.5\n  holdfast bundle inspect ~/v1.4.5 --json | jq -r ".images[].archive.images[].names[]"',
  )
    .addOption(jsonFlag('print JSON: {files, rpms, images, manifests, others}'))
    .action(inspectBundle);
}

async function readBundleWithProgress(folder: string, flags: BundleFlags): Promise<BundleContents> {
  const progress = new TerminalProgress(flags);
  return runInterruptibly(progress, (signal) =>
    progress.phase('reading the bundle', (listener) => readBundle({ folder, progress: listener, signal })),
  );
}

async function verifyBundle(folder: string, flags: BundleFlags): Promise<void> {
  const lockFile = await readBundleLock(folder);
  const contents = await readBundleWithProgress(folder, flags);
  const findings = findBundleIssues(contents);
  const deviations = lockFile ? deviationsFromLock(contents.files, lockFile) : [];
  const isComplete = findings.every(({ kind }) => kind === 'note');
  const report: BundleReport = {
    profile: V145_VERSION,
    sound: isComplete && deviations.length === 0,
    findings,
    lock: lockFile === undefined ? 'none' : deviations.length === 0 ? 'same' : 'differs',
    deviations,
  };
  printResult(flags.output, report, renderBundleReport(folder, report));
  if (!report.sound) process.exitCode = EXIT_CODES.usage;
}

async function lockBundle(folder: string, flags: BundleFlags): Promise<void> {
  // With --replace the old lock file is not read, so that an unreadable lock file can be replaced too.
  const before = flags.replace ? undefined : await readBundleLock(folder);
  const contents = await readBundleWithProgress(folder, flags);
  const unsound = findBundleIssues(contents).filter(({ kind }) => kind !== 'note');
  if (unsound.length > 0) {
    throw new UsageError(`${folder}: not locked: ${pluralize(unsound.length, 'item')} missing or wrong`, {
      hint: `for details, run: ${pasteableCommand(['holdfast', 'bundle', 'verify', folder])}`,
    });
  }
  const deviations = before ? deviationsFromLock(contents.files, before) : [];
  if (deviations.length > 0) {
    throw new UsageError(
      `${folder}: not locked: files differ from bundle.lock.json: ${deviations.join('; ')}`,
      { hint: 'if the changes are intended, add --replace' },
    );
  }
  const file = await writeBundleLock(folder, contents.files);
  printResult(
    flags.output,
    { file, files: contents.files },
    `${file}: ${pluralize(contents.files.length, 'file')}`,
  );
}

async function inspectBundle(folder: string, flags: BundleFlags): Promise<void> {
  const contents = await readBundleWithProgress(folder, flags);
  printResult(flags.output, contents, renderBundleContents(contents));
}

export function renderBundleReport(folder: string, report: BundleReport): string {
  const lines = (['missing', 'wrong', 'note'] as const).flatMap((kind) =>
    report.findings.filter((finding) => finding.kind === kind).map(renderBundleProblem),
  );
  const locked = {
    none: `no lock file; to create one, run: ${pasteableCommand(['holdfast', 'bundle', 'lock', folder])}`,
    same: 'checksums match bundle.lock.json',
    differs: `checksums differ from bundle.lock.json:\n${report.deviations.map((one) => `  ${one}`).join('\n')}`,
  }[report.lock];
  const unsound = report.findings.filter(({ kind }) => kind !== 'note').length;
  const verdict = report.sound
    ? 'complete'
    : unsound > 0
      ? `${pluralize(unsound, 'item')} missing or wrong`
      : 'changed';
  return [...lines, locked, `bundle for ${report.profile}: ${verdict}`].join('\n');
}

function renderBundleProblem({ kind, item, text, purpose, chapter }: BundleIssue): string {
  const why = purpose === undefined ? '' : `\n         for ${purpose} (chapter ${chapter ?? '?'})`;
  return `${kind.padEnd(7)}  ${item} ${text}${why}`;
}

export function renderBundleContents({ rpms, images, manifests, others }: BundleContents): string {
  return [
    ...rpms.map(
      ({ where, rpm }) =>
        `rpm       ${rpm.name} ${rpm.version}-${rpm.release} ${rpm.architecture}  (${where})`,
    ),
    ...images.flatMap(({ where, archive }) =>
      archive.images.map(({ names, architecture = 'unknown', layers }) => {
        const name = names.join(', ') || 'unnamed';
        return `image     ${name} ${architecture}, ${pluralize(layers, 'layer')}, ${archive.format}  (${where})`;
      }),
    ),
    ...manifests.map(({ where, images: named }) => `manifest  ${where}: ${named.join(', ') || 'no images'}`),
    ...others.map((where) => `other     ${where}`),
  ].join('\n');
}
