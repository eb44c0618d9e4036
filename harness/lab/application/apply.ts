// Applies the user's manifests with the lab's kubectl, and names the file and line of each object that the cluster refuses.
import type { ApplicationManifest } from '../../config/manifests.ts';
import { KUBEADM_ADMIN_KUBECONFIG } from '../../domain/distributions.ts';
import { ANY_EXIT_CODE } from '../../hosts/host.ts';
import { UsageError } from '../../util/errors.ts';
import { quotableEnd } from '../../util/quotable.ts';
import { waitFor } from '../../util/wait.ts';
import { firstMaster, kubectl, type LabStepContext } from '../build/context.ts';

type Manifests = readonly ApplicationManifest[];

const APPLY_TIMEOUT_MS = 180_000;
const MAX_ERROR_LINES = 20;
/** A larger object does not fit into the annotation of kubectl apply. Server-side apply needs none, but refuses repeated variables and ports. */
const MAX_CLIENT_SIDE_BYTES = 200_000;
const DEFINITION_KIND = 'CustomResourceDefinition';

/** Such an error can pass by itself, for example when the application's own webhook gets ready. */
const TRANSIENT_ERROR =
  /failed calling webhook|conversion webhook|connection refused|was refused|i\/o timeout|\(Timeout\)|timed out|unable to handle the request|serviceaccount "default" not found/i;
/** A command may still install the kind or the namespace. */
const MISSING_DEFINITION_ERROR = /no matches for kind|namespaces? "[^"]*" not found/;
/** No other object can mend such an error. */
const INVALID_OBJECT_ERROR =
  /\((BadRequest|Invalid)\)| is invalid|error validating|unable to decode|error parsing/;

/** Each object gets a file, because kubectl names the file in its errors. */
const APPLY_SCRIPT = `cd "$(mktemp -d)" && trap 'rm -r "$PWD"' EXIT &&
split --lines=1 --numeric-suffixes --suffix-length=6 --additional-suffix=.json - object- &&
kubectl --kubeconfig ${KUBEADM_ADMIN_KUBECONFIG} apply --filename . "$@"`;

/** Whether other objects depend on this one. */
export function isDefinition({ reference: { kind } }: ApplicationManifest): boolean {
  return kind === 'Namespace' || kind === DEFINITION_KIND;
}

/** @throws UsageError if the API rejects a manifest */
export async function applyManifests(place: LabStepContext, manifests: Manifests): Promise<void> {
  await applyWithRetries(place, manifests.filter(isDefinition));
  const names = manifests.flatMap(({ reference: { kind, metadata } }) =>
    kind === DEFINITION_KIND ? `crd/${metadata.name}` : [],
  );
  if (names.length > 0) await kubectl(place, ['wait', '--for=condition=Established', ...names]);
  await applyWithRetries(
    place,
    manifests.filter((one) => !isDefinition(one)),
  );
}

/**
 * Has the API validate the objects without storing them. Their namespaces and kinds must have been applied.
 * @throws UsageError for an object that cannot be applied later either
 */
export async function checkManifests(
  place: LabStepContext,
  manifests: Manifests,
  hasCommands: boolean,
): Promise<void> {
  const errors = await tryApply(place, manifests, '--dry-run=server');
  requireNoErrors(
    errors.filter((one) => isInvalid(one) || (!hasCommands && MISSING_DEFINITION_ERROR.test(one))),
  );
}

/**
 * Applies the objects that need nothing from the application's commands.
 * @returns whether all objects were applied
 * @throws UsageError for an invalid object
 */
export async function applyWhatIsPossible(place: LabStepContext, manifests: Manifests): Promise<boolean> {
  const errors = await tryApply(place, manifests);
  requireNoErrors(errors.filter(isInvalid));
  return errors.length === 0;
}

function isInvalid(error: string): boolean {
  return INVALID_OBJECT_ERROR.test(error) && !TRANSIENT_ERROR.test(error);
}

async function applyWithRetries(place: LabStepContext, manifests: Manifests): Promise<void> {
  const limit = { timeoutMs: APPLY_TIMEOUT_MS, intervalMs: 2_000, signal: place.signal };
  const lasting = await waitFor('the manifests of the application', limit, async () => {
    const errors = await tryApply(place, manifests);
    const others = errors.filter((one) => !TRANSIENT_ERROR.test(one));
    return others.length === errors.length || others.some(isInvalid)
      ? { done: others }
      : { missing: quotableEnd(errors.join('\n'), MAX_ERROR_LINES) };
  });
  requireNoErrors(lasting);
}

function requireNoErrors(errors: readonly string[]): void {
  if (errors.length === 0) return;
  throw new UsageError(
    `the cluster refuses a manifest of the application:\n${quotableEnd(errors.join('\n'), MAX_ERROR_LINES)}`,
    { hint: 'correct the manifest, and run the command again' },
  );
}

/** Returns kubectl's errors. */
async function tryApply(
  place: LabStepContext,
  manifests: Manifests,
  ...flags: readonly string[]
): Promise<readonly string[]> {
  const errors: string[] = [];
  const texts = manifests.map((manifest) => ({ ...manifest, json: JSON.stringify(manifest.object) }));
  for (const [isLarge, batch] of Map.groupBy(
    texts,
    ({ json }) => Buffer.byteLength(json) > MAX_CLIENT_SIDE_BYTES,
  )) {
    const side = isLarge ? ['--server-side', '--force-conflicts'] : [];
    const { exitCode, stderr } = await firstMaster(place).run(
      ['sh', '-c', APPLY_SCRIPT, 'sh', ...side, ...flags],
      {
        stdin: batch.map(({ json }) => `${json}\n`).join(''),
        acceptExitCodes: ANY_EXIT_CODE,
        timeoutMs: APPLY_TIMEOUT_MS,
        signal: place.signal,
      },
    );
    if (exitCode === 0) continue;
    const found = locateKubectlErrors(stderr, batch);
    errors.push(...(found.length > 0 ? found : [`kubectl apply ended with exit code ${exitCode}`]));
  }
  return errors;
}

/** Splits kubectl's output into its errors, and begins each with the place of its object. */
export function locateKubectlErrors(stderr: string, manifests: Manifests): readonly string[] {
  const fileName = /(?: from)? "?object-(\d+)\.json"?/;
  return stderr
    .replaceAll(/^(Warning: |[EIW]\d{4} |\{).*\n?/gm, '')
    .split(/\n(?=[Ee]rror|The |resource mapping |unable to )/)
    .map((error) => error.trim())
    .filter(Boolean)
    .map((error) => {
      const manifest =
        manifests[Number(fileName.exec(error)?.[1])] ??
        manifests.find(({ reference: { kind, metadata } }) => error.includes(`${kind} "${metadata.name}"`));
      return manifest ? `${manifest.at}: ${error.replace(fileName, '')}` : error;
    });
}
