/** Accesses and Secrets */
export interface AccessCodes {
  /** The driver granted access but returned incomplete credentials. Check the driver with `pulumi-cosi conformance`. */
  UnusableCredentials: never;
  /** A layout, key or template of a Secret is invalid or needs a value that the access lacks. Correct the argument that the message names. */
  InvalidSecretContent: never;
}
