// Real programs that Debian does not package. The user builds or downloads them, and names them in the environment.
import { resolve } from 'node:path';

const VARIABLES = {
  'kube-vip': 'HOLDFAST_TEST_KUBE_VIP',
  k0s: 'HOLDFAST_TEST_K0S',
  calico: 'HOLDFAST_TEST_CALICO',
  cilium: 'HOLDFAST_TEST_CILIUM',
  helm: 'HOLDFAST_TEST_HELM',
} as const;
type RealProgram = keyof typeof VARIABLES;

export function programPath(name: RealProgram): string | undefined {
  const path = process.env[VARIABLES[name]];
  return path ? resolve(path) : undefined;
}

export function whyNotWith(name: RealProgram): string | undefined {
  return programPath(name) === undefined
    ? `needs the real ${name}: set ${VARIABLES[name]} to its path`
    : undefined;
}
