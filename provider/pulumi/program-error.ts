import * as pulumi from "@pulumi/pulumi";

/** An expected failure in the program. Pulumi prints only its message, even if it is thrown inside an `apply`. */
export class ProgramError extends pulumi.RunError {
  /** @param message Starts with the error's code. */
  constructor(message: string) {
    super(message);
    printOnlyMessage(this);
  }
}

/**
 * Once the program's exports are known, Pulumi prints the `stack` of any error, whatever its class. It also prefixes the
 * message with "error serializing property" and an input of a child that users never wrote.
 */
export function printOnlyMessage(error: Error): void {
  const { message } = error;
  error.stack = message;
  Object.defineProperty(error, "message", { get: () => message, set: () => undefined });
}
