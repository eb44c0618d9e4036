// Compares a bundle with the list of expected files, and reports missing, wrong and unused files.
import {
  HOST_ARCHITECTURE,
  EXPECTED_IMAGES,
  EXPECTED_POD_NETWORK,
  type BundleFilePurpose,
  type ExpectedBundleImage,
  type ExpectedRpm,
  EXPECTED_RPMS,
  rpmFileName,
} from '../plan/bundle.ts';
import type { BundleContents, BundledRpm } from './contents.ts';
import { fullImageName } from './network-manifest.ts';

type BundleIssueKind = 'missing' | 'wrong' | 'note';

/** A difference between a bundle and the expected files. `purpose` and `chapter` are absent if the installation does not need the item. */
export interface BundleIssue extends Partial<BundleFilePurpose> {
  readonly kind: BundleIssueKind;
  /** The name of the file, package or image. */
  readonly item: string;
  readonly text: string;
}

function bundleIssue(
  kind: BundleIssueKind,
  item: string,
  text: string,
  planned?: BundleFilePurpose,
): BundleIssue {
  return { kind, item, text, ...(planned && { purpose: planned.purpose, chapter: planned.chapter }) };
}

export function findBundleIssues(contents: BundleContents): BundleIssue[] {
  const unplanned = contents.rpms.filter(({ rpm }) => !EXPECTED_RPMS.some(({ name }) => name === rpm.name));
  return [
    ...EXPECTED_RPMS.flatMap((rpm) => rpmIssues(rpm, contents)),
    ...EXPECTED_IMAGES.flatMap((image) => imageIssues(image, contents)),
    ...podNetworkIssues(contents),
    ...unplanned.map(({ where, rpm }) =>
      bundleIssue(
        'note',
        where,
        `contains ${rpm.name}, which is not in the plan; it is installed with the others`,
      ),
    ),
    ...contents.others.map((item) => bundleIssue('note', item, 'is not used by the installation')),
  ];
}

function rpmIssues(planned: ExpectedRpm, { rpms }: BundleContents): BundleIssue[] {
  const { name, archive, version } = planned;
  const expected = rpmFileName(planned);
  const found = rpms.filter(({ rpm }) => rpm.name === name);
  const issues = rpms
    .filter(({ file, rpm }) => file === expected && rpm.name !== name)
    .map(({ where, rpm }) =>
      bundleIssue('wrong', where, `contains the package ${rpm.name}, expected ${name}`, planned),
    );
  if (found.length === 0) {
    const place = archive === undefined ? '' : ` in ${archive}`;
    const text = `${expected ?? `a package ${name}`} not found${place}`;
    issues.push(bundleIssue(version === undefined ? 'note' : 'missing', name, text, planned));
  }
  if (found.length > 1) issues.push(bundleIssue('wrong', name, describeDuplicates(found), planned));
  const texts = found.flatMap((one) =>
    describeRpmMismatches(one, planned).map((text) => bundleIssue('wrong', one.where, text, planned)),
  );
  return [...issues, ...texts];
}

function describeDuplicates(found: readonly { readonly where: string }[]): string {
  return `exists ${found.length} times: ${found.map(({ where }) => where).join(', ')}; expected once`;
}

function describeRpmMismatches({ file, rpm }: BundledRpm, { version }: ExpectedRpm): readonly string[] {
  const texts: string[] = [];
  const found = `${rpm.version}-${rpm.release}`;
  if (version !== undefined && found !== version) texts.push(`is ${rpm.name} ${found}, expected ${version}`);
  if (rpm.architecture !== HOST_ARCHITECTURE.rpm && rpm.architecture !== 'noarch') {
    texts.push(`is built for ${rpm.architecture}, expected ${HOST_ARCHITECTURE.rpm}`);
  }
  if (texts.length > 0) return texts;
  const ownName = `${rpm.name}-${found}.${rpm.architecture}.rpm`;
  return file === ownName ? [] : [`has the wrong name: according to its header it is ${ownName}`];
}

function imageIssues(planned: ExpectedBundleImage, { images }: BundleContents): BundleIssue[] {
  const { file, reference } = planned;
  const found = images.filter((one) => one.file === file);
  const [own] = found;
  if (!own) {
    const elsewhere = images.find(({ archive }) =>
      archive.images.some(({ names }) => includesImage(names, reference)),
    );
    return [
      elsewhere
        ? bundleIssue('wrong', elsewhere.where, `contains ${reference}, expected in ${file}`, planned)
        : bundleIssue('missing', file, `not found; expected the image ${reference}`, planned),
    ];
  }
  if (found.length > 1) return [bundleIssue('wrong', file, describeDuplicates(found), planned)];
  const image = own.archive.images.find(({ names }) => includesImage(names, reference));
  if (!image) {
    const names = own.archive.images.flatMap((one) => one.names).join(', ') || 'an image without a name';
    return [bundleIssue('wrong', own.where, `contains ${names}, expected ${reference}`, planned)];
  }
  const expected = HOST_ARCHITECTURE.image;
  const { architecture = expected } = image;
  if (architecture === expected) return [];
  return [bundleIssue('wrong', own.where, `is built for ${architecture}, expected ${expected}`, planned)];
}

function podNetworkIssues({ manifests, images }: BundleContents): BundleIssue[] {
  if (manifests.length === 0) {
    const text = 'contains no manifest of a pod network (a .yaml file)';
    return [bundleIssue('missing', `${EXPECTED_POD_NETWORK.folder}/`, text, EXPECTED_POD_NETWORK)];
  }
  const present = images.flatMap(({ archive }) => archive.images.flatMap(({ names }) => names));
  return manifests.flatMap(({ where, images: used }) =>
    used
      .filter((name) => !includesImage(present, name))
      .map((name) => {
        const text = `is used by ${where}, but no archive in ${EXPECTED_POD_NETWORK.folder}/ contains it`;
        return bundleIssue('missing', name, text, EXPECTED_POD_NETWORK);
      }),
  );
}

function includesImage(names: readonly string[], reference: string): boolean {
  return names.some((name) => fullImageName(name) === fullImageName(reference));
}
