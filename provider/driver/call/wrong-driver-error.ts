import type { Protocol } from "../../contracts/contract";

export interface WrongDriver {
  readonly rpc: string;
  readonly subject: string;
  readonly recorded: string;
  readonly reported: string;
  /** The `driverName` input that would accept the reported name. @default `reported` */
  readonly inputForReported?: string;
  /** Set if the name matches but the protocol does not. */
  readonly protocols?: { readonly wanted: Protocol; readonly served: readonly Protocol[] };
  readonly endpoint: string;
  /** True if an attempt on an earlier connection may have taken effect. */
  readonly outcomeUnknown: boolean;
}

/** A call was not sent because the resource belongs to a different driver. */
export class WrongDriverError extends Error {
  override readonly name = "WrongDriverError";
  readonly outcomeUnknown: boolean;

  constructor(details: WrongDriver) {
    super(`${details.rpc} for ${details.subject} was not sent: ${reasonOf(details)}`);
    this.outcomeUnknown = details.outcomeUnknown;
  }
}

function reasonOf({ recorded, reported, inputForReported, protocols, endpoint }: WrongDriver): string {
  if (protocols !== undefined) {
    const served = protocols.served.length === 0 ? "none that is known here" : protocols.served.join(", ");
    return (
      `its bucket has protocol ${protocols.wanted}, but the driver at ${endpoint} says that it serves ${served}. ` +
      "Next: point the Driver at the driver for that protocol."
    );
  }
  return (
    `the object belongs to driver ${JSON.stringify(recorded)}, but the driver at ${endpoint} calls itself ` +
    `${JSON.stringify(reported)}. Next: point the Driver at the right endpoint, or, if the driver was renamed, set its ` +
    `input driverName to ${JSON.stringify(inputForReported ?? reported)}.`
  );
}
