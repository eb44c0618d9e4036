apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
apiServer:
  extraArgs: [{ name: encryption-provider-config, value: /etc/encryption/config.yaml }]
  extraVolumes: [{ name: encryption, hostPath: /etc/encryption, mountPath: /etc/encryption, readOnly: true }]
