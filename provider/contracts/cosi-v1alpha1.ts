import type { Contract } from "./contract";
import { contractTraits } from "./traits";
import { clientOf, commonTraits, identifyOf, type WireNames } from "./v1alpha1-adapter";

const names: WireNames = {
  services: "cosi.v1alpha1",
  noun: "Bucket",
  messages: { package: "cosi.v1alpha1", noun: "Bucket" },
};

/**
 * The newer revision of cosi.v1alpha1. Delete and revoke contexts are always sent, and older drivers ignore them.
 * Source: COSI specification, RPC Interface.
 */
export const cosiV1alpha1 = {
  ...commonTraits,
  ...contractTraits["cosi.v1alpha1"],
  name: "cosi.v1alpha1",
  descriptors: "cosi.v1alpha1",
  limitsNames: true,
  credentialsAreFree: false,
  identify: identifyOf(names),
  client: clientOf(names),
} satisfies Contract;
