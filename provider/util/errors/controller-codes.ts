/** Controller mode */
export interface ControllerCodes {
  /** The cluster's controller did not finish in time. Fix the cause in the message and run the command again. */
  ControllerTimeout: never;
}
