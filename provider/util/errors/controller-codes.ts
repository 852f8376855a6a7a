/** Controller mode and classes by name */
export interface ControllerCodes {
  /** The cluster's controller did not finish in time. Fix the cause in the message and run the command again. */
  ControllerTimeout: never;
  /** The `mode` of an existing claim cannot change. Revert it. To migrate, retain the bucket, remove the claim, and bind a new claim to the existing bucket. */
  ModeChanged: never;
  /** The argument does not work in this mode, or a claim and its class use different modes. Remove the argument or correct `mode`. */
  UnsupportedInMode: never;
  /** The class or static bucket belongs to a different driver. Correct its name or the `driver`. */
  ClassDriverMismatch: never;
  /** The program does not match the existing object that it adopts or resumes. Use the object's values. */
  SpecMismatch: never;
}
