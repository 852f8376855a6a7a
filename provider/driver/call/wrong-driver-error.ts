import type { Protocol } from "../../contracts/contract";
import { CosiError } from "../../util/errors";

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
export class WrongDriverError extends CosiError {
  override readonly name = "WrongDriverError";
  readonly outcomeUnknown: boolean;

  constructor(details: WrongDriver) {
    super("WrongDriver", `${details.rpc} for ${details.subject} was not sent: ${reasonOf(details)}`);
    this.outcomeUnknown = details.outcomeUnknown;
  }
}

function reasonOf({ recorded, reported, inputForReported, protocols, endpoint }: WrongDriver): string {
  if (protocols !== undefined) {
    const served = protocols.served.length === 0 ? "no known protocol" : protocols.served.join(", ");
    return (
      `its bucket has protocol ${protocols.wanted}, but the driver at ${endpoint} supports ${served}. ` +
      "Use a driver that supports that protocol."
    );
  }
  return (
    `the resource belongs to driver ${JSON.stringify(recorded)}, but the driver at ${endpoint} reports the name ` +
    `${JSON.stringify(reported)}. Correct the Driver's endpoint. If the driver was renamed, set ` +
    `driverName to ${JSON.stringify(inputForReported ?? reported)}.`
  );
}
