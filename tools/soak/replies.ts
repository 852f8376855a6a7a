import fc from "fast-check";
import { errorText } from "../../provider/util/error-text";
import { ResponseHarness } from "../../test/support/drivers/responses/response-harness";
import { caseArbitrary } from "../../test/support/drivers/responses/response-case";
import type { SoakReport } from "./report";

/** Cases that are drawn from one seed. */
const casesPerSeed = 500;
/** A systematic bug fails every case, so stop early. */
const enoughFailures = 20;

/**
 * Sends valid and malformed replies to all RPCs over real gRPC, and verifies the requests, state and output of each
 * step.
 *
 * @param options.count The minimum number of replies.
 * @param options.seed The first seed, incremented every 500 cases. Reproduce a failure with its seed and `count: 1`.
 */
export async function soakReplies(options: {
  readonly count: number;
  readonly seed: number;
}): Promise<SoakReport> {
  const bench = await new ResponseHarness().start();
  const failures: string[] = [];
  try {
    const property = fc.property(caseArbitrary, (given) => bench.check(given));
    for (let seed = options.seed; bench.sent < options.count; seed += 1) {
      try {
        await fc.assert(property, { seed, numRuns: casesPerSeed });
      } catch (error) {
        const cause = error instanceof Error ? error.cause : undefined;
        failures.push(`seed ${seed}: ${errorText(cause)}\n${errorText(error)}`);
      }
      if (failures.length >= enoughFailures) break;
    }
    return { title: "replies of a driver", tried: bench.sent, failures };
  } finally {
    await bench.stop();
  }
}
