apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - aescbc: { keys: [{ name: key, secret: b25seS1mb3ItYS1sYWItb2YtaG9sZGZhc3QtdGVzdHM= }] }
      - identity: {}
