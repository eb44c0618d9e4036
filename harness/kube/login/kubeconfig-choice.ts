// Which kubeconfig and context to use. Apart from the code that reads them, because programs that import holdfast see this type, and cannot
// resolve those of the Kubernetes client.
export interface KubeconfigChoice {
  /** A file, instead of those in KUBECONFIG or ~/.kube/config. */
  readonly kubeconfig?: string | undefined;
  /** Default: the current context. */
  readonly context?: string | undefined;
}
