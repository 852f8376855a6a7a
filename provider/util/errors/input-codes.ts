/** Inputs and state */
export interface InputCodes {
  /** An argument is missing, unknown or has an invalid value. Correct the argument that the message names. */
  InvalidArgument: never;
}
