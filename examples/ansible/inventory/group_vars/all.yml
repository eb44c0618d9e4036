kubernetes_version: v1.34.3
cluster_name: production
# The node that creates the cluster, or that restores it in a recovery.
first_node: cp-1
pod_network: 10.244.0.0/16
# Each node has the subnet with the last number of its address.
pod_subnet: "10.244.{{ ansible_host.split('.') | last }}.0/24"
service_network: 10.96.0.0/16

# In our DNS, this name leads to the VIP.
api_name: api.k8s.example.internal
api_vip: 10.10.40.10
api_port: 8443
apiserver_port: 6443

# Further flags of the apiservers, such as --audit-log-maxage=30. They also reach a running cluster, one node at a time.
apiserver_flags: []
