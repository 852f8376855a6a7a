/** Accesses and Secrets */
export interface AccessCodes {
  /** The driver granted access but returned incomplete credentials. Check the driver with `pulumi-cosi conformance`. */
  UnusableCredentials: never;
}
