import type { ConflictingCrd } from "../../kubernetes/crd";

type Proposal = "2020-02-27" | "2020-07-08";

/** Distinguishes a kind from the kind of the same name in the other proposal. */
interface Signature {
  /** Path of a field that only this proposal has. */
  readonly field: readonly string[];
  readonly scope: ConflictingCrd["otherScope"];
}

const modules: Readonly<Record<Proposal, string>> = {
  "2020-02-27": "cosi20200227",
  "2020-07-08": "cosi20200708",
};

const signatures: Readonly<Record<"Bucket" | "BucketClass", Readonly<Record<Proposal, Signature>>>> = {
  Bucket: {
    "2020-02-27": { field: ["spec", "requestProtocol"], scope: "Namespaced" },
    "2020-07-08": { field: ["spec", "protocol", "protocolSignature"], scope: "Cluster" },
  },
  BucketClass: {
    "2020-02-27": { field: ["supportedProtocols"], scope: "Cluster" },
    "2020-07-08": { field: ["protocol"], scope: "Cluster" },
  },
};

/**
 * Describes how to detect the other proposal's CRD. The two share their group, version and two kinds.
 *
 * @param otherGroup The group to suggest in the error.
 */
export function conflictingCrd(
  proposal: Proposal,
  kind: keyof typeof signatures,
  otherGroup: string,
): ConflictingCrd {
  const other = proposal === "2020-02-27" ? "2020-07-08" : "2020-02-27";
  return {
    model: `the COSI proposal of ${proposal} (components ${modules[proposal]})`,
    otherModel: `the COSI proposal of ${other} (components ${modules[other]})`,
    field: signatures[kind][proposal].field,
    otherField: signatures[kind][other].field,
    otherScope: signatures[kind][other].scope,
    remedy: `Call ${modules[proposal]}.install with another group, such as ${otherGroup}, or use another cluster`,
  };
}
