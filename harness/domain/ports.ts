// Ports used by clusters that holdfast builds, and by the probes.

/** Port of every apiserver, and therefore of the VIP. */
export const API_PORT = 6443;
/** NodePort of logapi, from the design document. */
export const LOGAPI_NODE_PORT = 31_070;

/** On which etcd serves clients by default. */
export const ETCD_PORT = 2379;
/** On which its members talk to each other by default. */
export const ETCD_PEER_PORT = 2380;
