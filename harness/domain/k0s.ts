// The settings in a k0s.yaml or k0sctl.yaml that affect availability.

/** A YAML mapping whose keys may be missing or null. k0s treats a key without a value as absent. */
type OptionalMapping<Keys> = { readonly [Key in keyof Keys]?: Keys[Key] | null | undefined };
/** A value, or the template placeholder that stands in its place. */
type OrPlaceholder<T> = T | string;

type K0sVrrpSettings = OptionalMapping<{
  virtualIPs: readonly string[];
  virtualRouterID: OrPlaceholder<number>;
  advertIntervalSeconds: OrPlaceholder<number>;
  authPass: string | number;
  unicastSourceIP: string;
  unicastPeers: readonly string[];
}>;

export type K0sKeepalived = OptionalMapping<{
  vrrpInstances: readonly K0sVrrpSettings[];
  virtualServers: readonly unknown[];
  disableLoadBalancer: OrPlaceholder<boolean>;
}>;

type K0sSpec = OptionalMapping<{
  api: OptionalMapping<{ address: string; externalAddress: string }>;
  storage: OptionalMapping<{
    type: string;
    etcd: OptionalMapping<{
      externalCluster: object;
      extraArgs: OptionalMapping<{ 'election-timeout': unknown }>;
    }>;
    kine: OptionalMapping<{ dataSource: string }>;
  }>;
  network: OptionalMapping<{
    nodeLocalLoadBalancing: OptionalMapping<{ enabled: OrPlaceholder<boolean> }>;
    controlPlaneLoadBalancing: OptionalMapping<{
      enabled: OrPlaceholder<boolean>;
      keepalived: K0sKeepalived;
    }>;
  }>;
}>;

export interface K0sHost {
  readonly isController: boolean;
  readonly isWorker: boolean;
  readonly addresses: readonly string[];
}

export interface K0sConfig {
  readonly files: readonly string[];
  readonly spec: K0sSpec | null | undefined;
  /** The cluster's hosts, which only a k0sctl.yaml lists. k0sctl gives all controllers the same configuration. */
  readonly hosts: readonly K0sHost[] | undefined;
}
