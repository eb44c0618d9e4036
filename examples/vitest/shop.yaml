# A lab with the example shop. Build its image first: docker build --tag example/checkout .
extends: three-workers
application:
  manifests: [checkout.yaml]
