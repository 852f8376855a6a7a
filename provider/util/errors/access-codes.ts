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
  /** The store rejects the key of an access. After a refresh, `pulumi up` reissues it. If the key is new, check the driver and its parameters. */
  KeyRejected: never;
  /** The driver reported a successful revoke, but the key still works. Delete the account in the store and retry, or set `PULUMI_COSI_VERIFY_CREDENTIALS=false`. */
  KeyStillValid: never;
  /** Warning: the store was unreachable, or its response does not show whether the key is valid. Check the endpoint, `caBundle` and the key's permission to list the bucket. */
  KeyUnverified: never;
  /** Warning: two accesses have the same account, so revoking one may invalidate both. Use one access, or names that the driver keeps apart. */
  SharedAccount: never;
}
