// holdfast bundle: checks the packages and images that users supply for a Kubernetes v1.4.5 lab.
import { type Command, Option } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';
import { type BundleFinding, compareWithPlan } from '../../lab/v1.4.5/bundle/compare.ts';
import { type BundleContents, readBundle } from '../../lab/v1.4.5/bundle/contents.ts';
import { deviationsFromLock, readLock, writeLock } from '../../lab/v1.4.5/bundle/lock.ts';
import { VERSION } from '../../lab/v1.4.5/plan/names.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { interruptible } from '../../util/processes/interruptible.ts';
import { Progress } from '../../util/terminal-progress.ts';
import { count } from '../../util/text.ts';
import { jsonFlag } from '../flags/options.ts';
import { print, type ProgressFlags } from '../terminal/outputs.ts';

interface BundleFlags extends ProgressFlags {
  readonly replace?: true;
}

/** The JSON output of `holdfast bundle verify`. */
export interface BundleReport {
  readonly profile: string;
  /** Whether the bundle is complete and correct, and matches its lock file if there is one. */
  readonly sound: boolean;
  readonly findings: readonly BundleFinding[];
  readonly lock: 'none' | 'same' | 'differs';
  readonly deviations: readonly string[];
}

const LAYOUT = `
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
      .addOption(new Option('--profile <name>').choices([VERSION]).hideHelp())
      .addHelpText('after', help);
  command(
    'verify',
    'check for missing and wrong files, and compare checksums with bundle.lock.json',
    `${LAYOUT}\n\nExamples:\n  holdfast bundle verify ~/v1.4.5\n  holdfast bundle verify ~/v1.4.5 --json | jq -r '.findings[] | select(.kind == "missing") | .item'`,
  )
    .addOption(jsonFlag('print JSON: {profile, sound, findings, lock, deviations}'))
    .action(verify);
  command(
    'lock',
    'write the checksums of a complete bundle to bundle.lock.json',
    '\nExamples:\n  holdfast bundle lock ~/v1.4.5\n  holdfast bundle lock ~/v1.4.5 --replace      accept changed files',
  )
    .option('--replace', 'replace a lock file that has different checksums')
    .addOption(jsonFlag('print JSON: {file, files: [{path, sizeBytes, sha256}]}'))
    .action(lock);
  command(
    'inspect',
    'list the packages, images and manifests in a bundle',
    '\nExamples:\n  holdfast bundle inspect ~/v1.4.5\n  holdfast bundle inspect ~/v1.4.5 --json | jq -r ".images[].archive.images[].names[]"',
  )
    .addOption(jsonFlag('print JSON: {files, rpms, images, manifests, others}'))
    .action(inspect);
}

async function read(folder: string, flags: BundleFlags): Promise<BundleContents> {
  const progress = new Progress(flags);
  return interruptible(progress, (signal) =>
    progress.phase('reading the bundle', (listener) => readBundle({ folder, progress: listener, signal })),
  );
}

async function verify(folder: string, flags: BundleFlags): Promise<void> {
  const lockFile = await readLock(folder);
  const contents = await read(folder, flags);
  const findings = compareWithPlan(contents);
  const deviations = lockFile ? deviationsFromLock(contents.files, lockFile) : [];
  const isComplete = findings.every(({ kind }) => kind === 'note');
  const report: BundleReport = {
    profile: VERSION,
    sound: isComplete && deviations.length === 0,
    findings,
    lock: lockFile === undefined ? 'none' : deviations.length === 0 ? 'same' : 'differs',
    deviations,
  };
  print(flags.output, report, renderReport(folder, report));
  if (!report.sound) process.exitCode = EXIT_CODES.usage;
}

async function lock(folder: string, flags: BundleFlags): Promise<void> {
  // With --replace the old lock file is not read, so that an unreadable lock file can be replaced too.
  const before = flags.replace ? undefined : await readLock(folder);
  const contents = await read(folder, flags);
  const unsound = compareWithPlan(contents).filter(({ kind }) => kind !== 'note');
  if (unsound.length > 0) {
    throw new UsageError(`${folder}: not locked: ${count(unsound.length, 'item')} missing or wrong`, {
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
  const file = await writeLock(folder, contents.files);
  print(flags.output, { file, files: contents.files }, `${file}: ${count(contents.files.length, 'file')}`);
}

async function inspect(folder: string, flags: BundleFlags): Promise<void> {
  const contents = await read(folder, flags);
  print(flags.output, contents, renderContents(contents));
}

export function renderReport(folder: string, report: BundleReport): string {
  const lines = (['missing', 'wrong', 'note'] as const).flatMap((kind) =>
    report.findings.filter((finding) => finding.kind === kind).map(findingLine),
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
      ? `${count(unsound, 'item')} missing or wrong`
      : 'changed';
  return [...lines, locked, `bundle for ${report.profile}: ${verdict}`].join('\n');
}

function findingLine({ kind, item, text, purpose, chapter }: BundleFinding): string {
  const why = purpose === undefined ? '' : `\n         for ${purpose} (chapter ${chapter ?? '?'})`;
  return `${kind.padEnd(7)}  ${item} ${text}${why}`;
}

export function renderContents({ rpms, images, manifests, others }: BundleContents): string {
  return [
    ...rpms.map(
      ({ where, rpm }) =>
        `rpm       ${rpm.name} ${rpm.version}-${rpm.release} ${rpm.architecture}  (${where})`,
    ),
    ...images.flatMap(({ where, archive }) =>
      archive.images.map(({ names, architecture = 'unknown', layers }) => {
        const name = names.join(', ') || 'unnamed';
        return `image     ${name} ${architecture}, ${count(layers, 'layer')}, ${archive.format}  (${where})`;
      }),
    ),
    ...manifests.map(({ where, images: named }) => `manifest  ${where}: ${named.join(', ') || 'no images'}`),
    ...others.map((where) => `other     ${where}`),
  ].join('\n');
}
