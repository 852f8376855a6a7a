import type { CallTarget } from "../../contracts/contract";
import { wordsOf } from "../../contracts/registry";
import { driverNameOf } from "../driver/driver-reference";
import { adviceOf, requestsOf } from "../model-registry";
import type { CheckedInputs } from "./state";
import type { RunContext } from "../../run/context";

/** Told of every attempt that failed and is made again, in words, secrets masked. */
export type Retrying = (what: string) => void;

/**
 * What a call for a bucket is about.
 *
 * @param bucket Its name before its id is known, then its id.
 */
export function targetOf(
  ctx: RunContext,
  { name, driver, objects }: CheckedInputs,
  bucket: string,
  retrying?: Retrying,
): CallTarget {
  const claim = objects?.claim ?? null;
  const kind = objects === undefined ? "" : requestsOf(objects.model).bucket;
  const whose = claim === null ? "" : ` of ${kind} ${claim.namespace}/${claim.name}`;
  return {
    bucket,
    subject: `${wordsOf(driver).object} ${name}${whose}`,
    driverName: driverNameOf(ctx, driver),
    ...(objects === undefined ? {} : { advice: adviceOf(objects.model) }),
    ...(retrying === undefined ? {} : { retrying }),
  };
}
