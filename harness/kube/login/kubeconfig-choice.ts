// Selects a kubeconfig and context. This type has its own file because programs that import holdfast see it, and they cannot resolve the
// types of the Kubernetes client.
export interface KubeconfigChoice {
  /** A kubeconfig file to use instead of KUBECONFIG or ~/.kube/config. */
  readonly kubeconfig?: string | undefined;
  /** The context to use. The default is the kubeconfig's current context. */
  readonly context?: string | undefined;
}
