// Reads the settings of the programs on a host, and records the source of each. A setting that cannot be read is reported as unknown.
import { parse } from 'yaml';
import type { ProcessName } from '../../domain/description.ts';
import type { HostSurvey } from './host-survey.ts';
import { flagValue, findPodOfProgram, type RunningProgram } from './manifests.ts';

/** A setting and its source. If `value` is undefined, the program uses its default. */
export type ProgramSetting =
  | { readonly value: string | undefined; readonly from: string }
  /** `unknown` explains why the setting could not be read, and where holdfast looked. */
  | { readonly unknown: string };

/** Returns a program's settings from its running process, or else from its static pod manifest. */
export function findProgramOnHost(
  { programs, pods }: HostSurvey,
  name: ProcessName,
): RunningProgram | undefined {
  const pod = findPodOfProgram(pods, name);
  // The manifest counts only if it starts the program directly, because a shell wrapper may pass other flags.
  const isStarted = pod?.words[0]?.split('/').at(-1) === name;
  return programs[name] ?? (isStarted ? pod : undefined);
}

/**
 * etcd ignores flags and environment variables if it has a configuration file; otherwise flags take precedence (etcd,
 * server/etcdmain/config.go).
 * @param flag the flag's name without dashes, such as election-timeout
 */
export function etcdSetting(survey: HostSurvey, flag: string): ProgramSetting {
  const where = `etcd on ${survey.name}`;
  const program = findProgramOnHost(survey, 'etcd');
  if (!program) return { unknown: `no process of ${where} was found` };
  const { env, config } = program;
  const file = flagValue(program, 'config-file') ?? env?.['ETCD_CONFIG_FILE'];
  if (file !== undefined) return settingFromConfigFile({ where, file, text: config }, [flag]);
  const value = flagValue(program, flag);
  if (value !== undefined) return { value, from: `${where} (--${flag})` };
  if (!env) return { unknown: `--${flag} is not set, and the environment of ${where} is not readable` };
  const variable = `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;
  return { value: env[variable], from: `${where} (${variable})` };
}

/** @param flag the flag's name without dashes */
export function flagSetting(survey: HostSurvey, name: ProcessName, flag: string): ProgramSetting {
  const where = `${name} on ${survey.name}`;
  const program = findProgramOnHost(survey, name);
  if (!program) return { unknown: `no process of ${where} was found` };
  return { value: flagValue(program, flag), from: `${where} (--${flag})` };
}

/**
 * Reads a leader-election setting of the controller-manager or the scheduler. The scheduler may have it in a configuration file
 * (KubeSchedulerConfiguration).
 * @param key a field of LeaderElectionConfiguration
 */
export function leaderElectionSetting(
  survey: HostSurvey,
  component: 'kube-controller-manager' | 'kube-scheduler',
  key: 'leaseDuration' | 'renewDeadline' | 'retryPeriod',
): ProgramSetting {
  const flag = `leader-elect-${key.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
  const setting = flagSetting(survey, component, flag);
  const program = findProgramOnHost(survey, component);
  const file = flagValue(program, 'config');
  if (!program || file === undefined || ('value' in setting && setting.value !== undefined)) return setting;
  const where = `${component} on ${survey.name}`;
  return settingFromConfigFile({ where, file, text: program.config }, ['leaderElection', key]);
}

interface ProgramConfigFile {
  readonly where: string;
  readonly file: string;
  readonly text: string | undefined;
}

/** @param keys the path of the value in the YAML or JSON file, outermost key first */
function settingFromConfigFile(
  { where, file, text }: ProgramConfigFile,
  keys: readonly string[],
): ProgramSetting {
  const from = `${where} (${file})`;
  if (text === undefined) return { unknown: `${file} of ${where} is not readable` };
  let found: unknown;
  try {
    found = parse(text);
  } catch {
    return { unknown: `${file} of ${where} is not YAML` };
  }
  for (const key of keys) found = (found as Readonly<Record<string, unknown>> | null | undefined)?.[key];
  const isSet = typeof found === 'string' || typeof found === 'number';
  return { value: isSet ? String(found) : undefined, from };
}
