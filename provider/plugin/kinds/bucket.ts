import * as pulumi from "@pulumi/pulumi";
import { select } from "../../util/select";
import { holdsSecret, isUnknown, plain } from "../../util/values";
import { type ResourceKind, untyped } from "../kind";
import type { Properties } from "../properties";
import { driverReference, isUnknownDriver, unknownDriver } from "../references";
import { hiddenInputs, toProviderNames, toStateNames, toDeploymentNames } from "./input-names";
import { createProvider } from "../../resources/bucket/provider";
import { inputKeys } from "../../resources/bucket/state";
import { createProvider as createDeploymentProvider } from "../../resources/deployment/provider";
import { deletesData, storedFacts } from "../../deletion/decision";

interface KindOptions {
  /** The output for the backend id, such as `bucketId`. */
  readonly id: string;
  /** The output for the connection details, such as `bucketInfo`. */
  readonly info: string;
  /** The contract to validate against while the driver is unknown. */
  readonly contract?: string;
  readonly providerInputs: readonly string[];
  readonly alternativeNames?: ResourceKind["alternativeNames"];
}

/** Builds the kind of a bucket or deployment. */
function storageKind(
  type: string,
  provider: ResourceKind["provider"],
  { id, info, contract, providerInputs, alternativeNames = {} }: KindOptions,
): ResourceKind {
  const existing = `existing${type}Id`;
  const account = ["issued", "credentials", "checksum"];
  return {
    type,
    provider,
    computed: [id, info, "adopted", "drift", "lostClaim", ...account, "schemaVersion"],
    stable: ["name", id],
    references: { driver: driverReference },
    alternativeNames,
    providerInputs,
    complete: (inputs) => ({
      ...inputs,
      nameIsSecret: holdsSecret([inputs["name"], inputs[existing]]) ? true : undefined,
      secretSettings: holdsSecret(inputs["settings"]) ? true : undefined,
      secretParameters: holdsSecret(inputs["parameters"]) ? true : undefined,
    }),
    toProvider: (given) => {
      const inputs = toProviderNames(given, hiddenInputs);
      return isUnknown(plain(inputs["driver"])) ? { ...inputs, driver: unknownDriver(contract) } : inputs;
    },
    toProgram: (own) => {
      const inputs = toStateNames(own, hiddenInputs);
      return isUnknownDriver(plain(inputs["driver"]))
        ? { ...inputs, driver: pulumi.runtime.unknownValue }
        : inputs;
    },
    inputName: (input) => input,
    reference: (outputs: Properties) =>
      select<Record<string, unknown>, string>(outputs, ["name", id, info, "driver"]),
    describeDeleted: (outputs) => {
      if (deletesData(storedFacts(outputs))) return `the old ${type.toLowerCase()}`;
      return (outputs["issued"] ?? null) === null ? undefined : "the old account";
    },
    unchangedOutputs: (olds) => ((olds[id] ?? null) === null ? [] : [id, info, "adopted", ...account]),
  };
}

export const bucketKind = storageKind("Bucket", (ctx) => untyped(createProvider(ctx)), {
  id: "bucketId",
  info: "bucketInfo",
  providerInputs: inputKeys,
});

export const deploymentKind = storageKind("Deployment", (ctx) => untyped(createDeploymentProvider(ctx)), {
  id: "deploymentId",
  info: "deploymentInfo",
  contract: "deployment.v1alpha1",
  providerInputs: toDeploymentNames(inputKeys),
  // The specification's names, which only TypeScript accepts.
  alternativeNames: { deploymentName: "name", deploymentContext: "parameters" },
});
