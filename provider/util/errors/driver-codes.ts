/** Drivers */
export interface DriverCodes {
  /** The driver returned an error. The message has the RPC, the gRPC code and the next step. */
  DriverCallFailed: never;
}
