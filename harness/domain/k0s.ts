// The settings in a k0s.yaml or k0sctl.yaml that affect availability.

/** A YAML mapping whose keys may be missing or null. k0s treats a key without a value as absent. */
type Mapping<Keys> = { readonly [Key in keyof Keys]?: Keys[Key] | null | undefined };
/** A value, or the template placeholder that stands in its place. */
type Or<Value> = Value | string;

type VrrpSettings = Mapping<{
  virtualIPs: readonly string[];
  virtualRouterID: Or<number>;
  advertIntervalSeconds: Or<number>;
  authPass: string | number;
  unicastSourceIP: string;
  unicastPeers: readonly string[];
}>;

export type K0sKeepalived = Mapping<{
  vrrpInstances: readonly VrrpSettings[];
  virtualServers: readonly unknown[];
  disableLoadBalancer: Or<boolean>;
}>;

type K0sSpec = Mapping<{
  api: Mapping<{ address: string; externalAddress: string }>;
  storage: Mapping<{
    type: string;
    etcd: Mapping<{ externalCluster: object }>;
    kine: Mapping<{ dataSource: string }>;
  }>;
  network: Mapping<{
    nodeLocalLoadBalancing: Mapping<{ enabled: Or<boolean> }>;
    controlPlaneLoadBalancing: Mapping<{ enabled: Or<boolean>; keepalived: K0sKeepalived }>;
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
