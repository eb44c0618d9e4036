# The values with which `helm template` makes the cilium.yaml of HOLDFAST_TEST_CILIUM.
image: { useDigest: false }
operator: { replicas: 1, image: { useDigest: false } }
ipam: { mode: kubernetes }
envoy: { enabled: false }
hubble: { enabled: false }
l7Proxy: false
