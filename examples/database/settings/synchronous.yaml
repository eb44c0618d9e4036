apiVersion: v1
kind: ConfigMap
metadata: { name: settings, namespace: shop }
data:
  settings.yaml: |
    bootstrap:
      dcs: { failsafe_mode: false, synchronous_mode: true }
