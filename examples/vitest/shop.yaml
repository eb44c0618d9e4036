# The default lab with the example shop. Build its image first: docker build --tag example/checkout .
application:
  manifests: [checkout.yaml]
