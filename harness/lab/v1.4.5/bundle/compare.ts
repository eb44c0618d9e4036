// Compares a bundle with the list of expected files, and reports missing, wrong and unused files.
import {
  ARCHITECTURE,
  IMAGES,
  NETWORK,
  type Planned,
  type PlannedImage,
  type PlannedRpm,
  RPM_PACKAGES,
  rpmFileName,
} from '../plan/bundle.ts';
import type { BundleContents, FoundRpm } from './contents.ts';
import { fullImageName } from './network-manifest.ts';

type FindingKind = 'missing' | 'wrong' | 'note';

/** A difference between a bundle and the expected files. `purpose` and `chapter` are absent if the installation does not need the item. */
export interface BundleFinding extends Partial<Planned> {
  readonly kind: FindingKind;
  /** The name of the file, package or image. */
  readonly item: string;
  readonly text: string;
}

function finding(kind: FindingKind, item: string, text: string, planned?: Planned): BundleFinding {
  return { kind, item, text, ...(planned && { purpose: planned.purpose, chapter: planned.chapter }) };
}

export function compareWithPlan(contents: BundleContents): BundleFinding[] {
  const unplanned = contents.rpms.filter(({ rpm }) => !RPM_PACKAGES.some(({ name }) => name === rpm.name));
  return [
    ...RPM_PACKAGES.flatMap((rpm) => rpmFindings(rpm, contents)),
    ...IMAGES.flatMap((image) => imageFindings(image, contents)),
    ...networkFindings(contents),
    ...unplanned.map(({ where, rpm }) =>
      finding(
        'note',
        where,
        `contains ${rpm.name}, which is not in the plan; it is installed with the others`,
      ),
    ),
    ...contents.others.map((item) => finding('note', item, 'is not used by the installation')),
  ];
}

function rpmFindings(planned: PlannedRpm, { rpms }: BundleContents): BundleFinding[] {
  const { name, archive, version } = planned;
  const expected = rpmFileName(planned);
  const found = rpms.filter(({ rpm }) => rpm.name === name);
  const findings = rpms
    .filter(({ file, rpm }) => file === expected && rpm.name !== name)
    .map(({ where, rpm }) =>
      finding('wrong', where, `contains the package ${rpm.name}, expected ${name}`, planned),
    );
  if (found.length === 0) {
    const place = archive === undefined ? '' : ` in ${archive}`;
    const text = `${expected ?? `a package ${name}`} not found${place}`;
    findings.push(finding(version === undefined ? 'note' : 'missing', name, text, planned));
  }
  if (found.length > 1) findings.push(finding('wrong', name, repeatedText(found), planned));
  const texts = found.flatMap((one) =>
    deviations(one, planned).map((text) => finding('wrong', one.where, text, planned)),
  );
  return [...findings, ...texts];
}

function repeatedText(found: readonly { readonly where: string }[]): string {
  return `exists ${found.length} times: ${found.map(({ where }) => where).join(', ')}; expected once`;
}

function deviations({ file, rpm }: FoundRpm, { version }: PlannedRpm): readonly string[] {
  const texts: string[] = [];
  const found = `${rpm.version}-${rpm.release}`;
  if (version !== undefined && found !== version) texts.push(`is ${rpm.name} ${found}, expected ${version}`);
  if (rpm.architecture !== ARCHITECTURE.rpm && rpm.architecture !== 'noarch') {
    texts.push(`is built for ${rpm.architecture}, expected ${ARCHITECTURE.rpm}`);
  }
  if (texts.length > 0) return texts;
  const ownName = `${rpm.name}-${found}.${rpm.architecture}.rpm`;
  return file === ownName ? [] : [`has the wrong name: according to its header it is ${ownName}`];
}

function imageFindings(planned: PlannedImage, { images }: BundleContents): BundleFinding[] {
  const { file, reference } = planned;
  const found = images.filter((one) => one.file === file);
  const [own] = found;
  if (!own) {
    const elsewhere = images.find(({ archive }) => archive.images.some(({ names }) => has(names, reference)));
    return [
      elsewhere
        ? finding('wrong', elsewhere.where, `contains ${reference}, expected in ${file}`, planned)
        : finding('missing', file, `not found; expected the image ${reference}`, planned),
    ];
  }
  if (found.length > 1) return [finding('wrong', file, repeatedText(found), planned)];
  const image = own.archive.images.find(({ names }) => has(names, reference));
  if (!image) {
    const names = own.archive.images.flatMap((one) => one.names).join(', ') || 'an image without a name';
    return [finding('wrong', own.where, `contains ${names}, expected ${reference}`, planned)];
  }
  const expected = ARCHITECTURE.image;
  const { architecture = expected } = image;
  if (architecture === expected) return [];
  return [finding('wrong', own.where, `is built for ${architecture}, expected ${expected}`, planned)];
}

function networkFindings({ manifests, images }: BundleContents): BundleFinding[] {
  if (manifests.length === 0) {
    const text = 'contains no manifest of a pod network (a .yaml file)';
    return [finding('missing', `${NETWORK.folder}/`, text, NETWORK)];
  }
  const present = images.flatMap(({ archive }) => archive.images.flatMap(({ names }) => names));
  return manifests.flatMap(({ where, images: used }) =>
    used
      .filter((name) => !has(present, name))
      .map((name) => {
        const text = `is used by ${where}, but no archive in ${NETWORK.folder}/ contains it`;
        return finding('missing', name, text, NETWORK);
      }),
  );
}

function has(names: readonly string[], reference: string): boolean {
  return names.some((name) => fullImageName(name) === fullImageName(reference));
}
