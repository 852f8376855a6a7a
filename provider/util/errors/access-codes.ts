/** Accesses and Secrets */
export interface AccessCodes {
  /** The driver granted access but returned incomplete credentials. Check the driver with `pulumi-cosi conformance`. */
  UnusableCredentials: never;
  /** A layout, key or template of a Secret is invalid or needs a value that the access lacks. Correct the argument that the message names. */
  InvalidSecretContent: never;
  /** An interrupted grant may have left an account that cannot be revoked. Fix the driver and retry, or delete the account in the store and run `pulumi state delete`. */
  GrantUnconfirmed: never;
  /** The new account of a rotation was not granted, so the old one was kept. Fix the first error and run `pulumi up`. */
  RotationIncomplete: never;
}
