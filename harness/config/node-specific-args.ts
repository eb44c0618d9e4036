// Finds the arguments in kubeadm's ClusterConfiguration that fit only one node. kubeadm gives that document to every control-plane node.
import type { NodeSpecificArg } from '../domain/installer.ts';
import { HOST_ADDRESS_FLAGS } from '../domain/kubeadm-flags.ts';

const FLAGS_BY_COMPONENT: Readonly<Record<string, readonly string[]>> = {
  apiServer: ['bind-address'],
  controllerManager: ['bind-address'],
  scheduler: ['bind-address'],
  'etcd.local': [...HOST_ADDRESS_FLAGS, 'listen-metrics-urls', 'name'],
};
/** Matches the wildcard and loopback addresses, which every host has. */
const ANY_HOST_PATTERN = /^(0\.0\.0\.0|::1?|127\.[\d.]+|localhost|)$/;

/** Extracts the host from an endpoint, such as "10.0.0.1" from "https://10.0.0.1:6443/". */
export function hostOfEndpoint(endpoint: string): string {
  return endpoint
    .replace(/^\w+:\/\//, '')
    .replace(/(:\d+)?\/?$/, '')
    .replace(/^\[(.*)\]$/, '$1');
}

/** @param argument returns the value of one entry of extraArgs */
export function findNodeSpecificArgs(
  argument: (key: string, name: string) => string | undefined,
): readonly NodeSpecificArg[] {
  return Object.entries(FLAGS_BY_COMPONENT).flatMap(([component, flags]) =>
    flags.flatMap((flag) => {
      const key = `${component}.extraArgs`;
      const values = argument(key, flag)?.split(',') ?? [];
      const value = values
        .map((one) => (flag.endsWith('-urls') ? hostOfEndpoint(one.trim()) : one))
        .find((one) => !ANY_HOST_PATTERN.test(one));
      return value === undefined ? [] : { key, flag, value };
    }),
  );
}
