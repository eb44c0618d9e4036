// Ports used by clusters that holdfast builds, and by the probes.

/** Port of every apiserver, and therefore of the VIP. */
export const API_PORT = 6443;
/** The NodePort of the test workload logapi, as the design document specifies it. */
export const LOGAPI_NODE_PORT = 31_070;

/** The default port on which etcd serves clients. */
export const ETCD_PORT = 2379;
/** The default port on which etcd members talk to each other. */
export const ETCD_PEER_PORT = 2380;
