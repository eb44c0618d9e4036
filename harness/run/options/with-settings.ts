// Adds what holdfast.yaml says to a request, whether that comes from the command line or from the library.
import type { SettingsOfRun } from '../../record/events.ts';
import type { RunRequest } from './options.ts';
import type { ProjectSettings } from './settings-file.ts';

type Extended = Pick<RunRequest, 'probes' | 'limits' | 'accept' | 'acceptFindings'>;

/** A probe of the request replaces the file's probe of that name. */
export function withSettings<Request extends Extended>(
  request: Request,
  { file, probes, limits, accept = [], acceptFindings = [] }: ProjectSettings,
): Request & { readonly settingsOfRun?: SettingsOfRun } {
  if (file === undefined) return request;
  const { probes: ownProbes = [], limits: ownLimits = [] } = request;
  const added = limits.filter((limit) => !ownLimits.includes(limit));
  return {
    ...request,
    probes: [...probes.filter(({ name }) => !ownProbes.some((one) => one.name === name)), ...ownProbes],
    limits: [...added, ...ownLimits],
    accept: [...accept, ...(request.accept ?? [])],
    acceptFindings: [...acceptFindings, ...(request.acceptFindings ?? [])],
    settingsOfRun: { file, limits: added },
  };
}
