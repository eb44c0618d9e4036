# The default lab with the example operator. Both topologies have one name, so that they can use the same lab.
name: operator
application:
  manifests: [manifests/hasty.yaml, manifests/operator.yaml]
