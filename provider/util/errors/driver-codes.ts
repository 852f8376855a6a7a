/** Drivers */
export interface DriverCodes {
  /** The driver returned an error, or the connection failed during a call. The message has the RPC, the gRPC code and advice. Fix the cause and run the same command again. */
  DriverCallFailed: never;
  /** The driver is not running, listens elsewhere, or its socket is not accessible. Check the endpoint. For a slow start, raise `connectTimeoutSeconds`. */
  DriverUnreachable: never;
  /** A driver configured with `command` or `s3` could not be started or exited. Read its output in the message and correct its settings or credentials. */
  DriverStartFailed: never;
  /** No Pod that matches `pod.selector` became ready within `connectTimeoutSeconds`. Check the namespace, the selector and the Pod's events. */
  DriverPodNotReady: never;
  /** The user may not reach the driver's Pod. Grant `list` on `pods`, and `get` and `create` on `pods/exec`, in its namespace. */
  DriverPodForbidden: never;
  /** The driver's Pod has no relay container, or the container has no `socat`. Add it, or correct `pod.container`. */
  RelayMissing: never;
  /** The kubeconfig points at a different cluster than the one recorded for the driver's Pod. Correct it. If the driver moved, set `pod.clusterUid` and run `pulumi up`. */
  WrongDriverCluster: never;
  /** A certificate or key is unusable, or the TLS handshake failed. Correct the Driver's `tls` input or renew the certificate. */
  DriverTlsFailed: never;
  /** The server has a different name, contract or protocol than expected. Correct the endpoint or `contract`. If the driver was renamed, set `driverName`. */
  WrongDriver: never;
  /** The driver is configured for a different store than the one that holds the resource. Restore its settings. If the store moved, set `PULUMI_COSI_ACCEPT_STORE` as the message shows. */
  WrongStore: never;
  /** The driver reports a name that the contract does not allow. Correct the name in the driver's configuration. */
  InvalidDriverName: never;
  /** The state has an empty name or id, which some drivers would apply to the whole store. Repair the state, or remove the resource with `pulumi state delete`. */
  EmptyDriverId: never;
  /** Files of the package are missing. Reinstall pulumi-cosi. */
  IncompleteInstallation: never;
}
