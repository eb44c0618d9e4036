// What decides the availability of k0s, from a k0s.yaml or a k0sctl.yaml.

/** Keys without a value count as absent, as for k0s. */
type Mapping<Keys> = { readonly [Key in keyof Keys]?: Keys[Key] | null | undefined };
/** Or a placeholder. */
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
  /** Only k0sctl lists them. It gives all controllers the same configuration. */
  readonly hosts: readonly K0sHost[] | undefined;
}
