// The runbooks that drills are tried with. Each gets a lab of its own.
import { join } from 'node:path';

export interface DrillCase {
  readonly name: string;
  readonly scenario: string;
  readonly topology: string;
  /** Absent for a runbook that works. */
  readonly mistake?: string;
}

const own = (file: string): string => join(import.meta.dirname, 'runbooks', file);
const example = (file: string): string => join(import.meta.dirname, '../../../examples/ansible', file);

const BAD_RUNBOOKS = {
  'needs-dead-host': 'runbook-needs-lost-host',
  'no-bump': 'revision-not-bumped',
  'running-apiservers': 'revision-not-bumped',
  'no-key': 'encryption-key-missing',
  stale: 'backup-too-old',
  empty: 'backup-empty',
  'wrong-folder': 'backup-empty',
  'old-members-return': 'old-members-split-cluster',
  'same-token': 'old-members-split-cluster',
  apart: 'members-restored-apart',
  'one-member': 'redundancy-not-restored',
  hangs: 'runbook-step-failed',
};

function ownCase(name: string): DrillCase {
  const topology = name === 'no-key' ? own('encrypted.yaml') : 'kubeadm';
  return { name, scenario: own(`${name}.scenario.yaml`), topology };
}

export const DRILLS: readonly DrillCase[] = [
  ...Object.entries(BAD_RUNBOOKS).map(([name, mistake]) => ({ ...ownCase(name), mistake })),
  ...['restore-all', 'one-member-expected'].map(ownCase),
  ...['lose-two', 'replace-one', 'replace-two'].map((name) => ({
    name,
    scenario: example(`drills/${name}.scenario.yaml`),
    topology: example('lab.yaml'),
  })),
];
