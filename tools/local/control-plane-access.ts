/** A Kubernetes API that the tests and the demo write to. */
export interface ControlPlane {
  /** Path of a kubeconfig file for an administrator. */
  readonly kubeconfig: string;
  /** URL of the API server. */
  readonly server: string;
  /** The administrator's bearer token; `undefined` when the cluster is the user's. */
  readonly token: string | undefined;
  /** False if `PULUMI_COSI_TEST_KUBECONFIG` selects an existing cluster. */
  readonly local: boolean;
  /** Stops a local cluster and deletes its data. Does nothing for an existing cluster. */
  readonly stop: () => Promise<void>;
}
