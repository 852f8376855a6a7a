import type { Check } from "../check";
import type { TestedContract } from "../tested-contract";

/** A requirement that a client cannot observe. */
function manual(ids: Check["ids"], reason: string | ((contract: TestedContract) => string)): Check {
  return {
    ids,
    recordsOnly: true,
    run: ({ contract }) => ({
      is: "skipped",
      reason: typeof reason === "string" ? reason : reason(contract),
    }),
  };
}

const documentation = "needs a review of the driver's documentation";

export const manualChecks: readonly Check[] = [
  manual(
    { cosi: "GRPC-022", deployment: "DEP-023" },
    ({ object }) => `needs the backend: a ${object} created by someone else`,
  ),
  manual(
    { cosi: "GRPC-067", deployment: "DEP-060" },
    "needs the backend: one that rejects the driver's credentials",
  ),
  manual(
    { cosi: "GRPC-072", deployment: "DEP-056" },
    "needs a value of the driver's own parameters that its backend cannot serve",
  ),
  manual({ cosi: "GRPC-080" }, "needs the backend: one that returns errors"),
  manual({ cosi: "GRPC-082", deployment: "DEP-066" }, documentation),
  manual({ cosi: "GRPC-094", deployment: "DEP-071" }, "needs the backend: one with an untrusted certificate"),
  manual({ cosi: "GRPC-101", deployment: "DEP-075" }, "needs the driver's documentation or sources"),
  manual({ cosi: "GRPC-104", deployment: "DEP-075" }, documentation),
  manual({ cosi: "GRPC-118", deployment: "DEP-075" }, "needs two configurations of the driver"),
  manual({ cosi: "GRPC-119", deployment: "DEP-084" }, "needs the driver's image"),
  manual(
    { cosi: "GRPC-120", deployment: "DEP-084" },
    ({ backend }) => `needs namespaces of its own for driver and ${backend}`,
  ),
  manual({ cosi: "GRPC-121", deployment: "DEP-084" }, documentation),
];
