/** Claims and classes */
export interface ClaimCodes {
  /** The class does not exist in the cluster. Create it or correct the name. */
  ClassNotFound: never;
}
