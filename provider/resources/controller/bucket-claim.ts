import { fieldAt, stringAt } from "../../kubernetes/fields";
import { describe, pathOf, type KubernetesObject } from "../../kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
} from "../../models/objectstorage-v1alpha1/kinds";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { CosiError } from "../../util/errors";
import { ifAllowed, type ControlledKind } from "./kind";
import { controlledProvider } from "./lifecycle";

const isReady = (object: KubernetesObject | undefined) => fieldAt(object, "status", "bucketReady") === true;
const bucketName = (claim: KubernetesObject) => stringAt(claim, "status", "bucketName");

const model: ControlledKind = {
  kind: bucketClaimKind,
  bucket: { kind: bucketKind, policyField: "deletionPolicy", name: bucketName, isReady },
  generated: () => [],
  isReady: (claim) => isReady(claim) && bucketName(claim) !== null,

  source({ spec }) {
    const name = stringAt(spec, "existingBucketName");
    return name === null
      ? { kind: bucketClassKind, name: stringAt(spec, "bucketClassName") ?? "" }
      : { kind: bucketKind, name };
  },

  read({ object, bucket }) {
    const name = bucketName(object) ?? "";
    return {
      bucketName: name,
      bucketId: stringAt(bucket, "status", "bucketID") ?? name,
      driverName: stringAt(bucket, "spec", "driverName"),
    };
  },

  // The controller rebinds any Bucket that a claim names, and later deletes it with that claim.
  beforeCreate(_client, { metadata, spec }, bucket) {
    if (bucket === undefined || stringAt(spec, "existingBucketName") === null) return;
    const name = stringAt(bucket, "spec", "bucketClaim", "name");
    const bound =
      name === null
        ? null
        : pathOf({ namespace: stringAt(bucket, "spec", "bucketClaim", "namespace"), name });
    const prefix = `${describe(bucketClaimKind, metadata)} cannot bind ${describe(bucketKind, bucket.metadata)}`;
    if (bound !== null && bound !== pathOf(metadata)) {
      throw new CosiError("ForeignObject", `${prefix}, which belongs to claim ${bound}. Use another Bucket.`);
    }
    if (stringAt(bucket, "spec", "deletionPolicy") === "Delete") {
      throw new CosiError(
        "ObjectConflict",
        `${prefix}: deleting the claim would delete existing data. Set the Bucket's deletionPolicy to Retain.`,
      );
    }
  },

  // Without the claim, the sidecar cannot revoke the remaining accesses.
  async beforeDelete(client, { metadata }) {
    const accesses = await ifAllowed(
      client.list(bucketAccessKind, {
        namespace: metadata.namespace ?? "",
        fields: [["spec", "bucketClaimName"]],
      }),
    );
    const users = (accesses ?? []).filter(({ spec }) => stringAt(spec, "bucketClaimName") === metadata.name);
    if (users.length === 0) return;
    throw new CosiError(
      "ObjectConflict",
      `${describe(bucketClaimKind, metadata)} is still used by BucketAccess ${users.map((access) => access.metadata.name).join(", ")}. Delete these first.`,
    );
  },

  likelyCause({ object, bucket }) {
    if (object.metadata.deletionTimestamp !== undefined) {
      return "the driver cannot delete the bucket (it may not be empty), or the controller or sidecar is not running.";
    }
    if (bucketName(object) === null)
      return "no COSI controller has processed the claim. Check that it is running and that the class exists.";
    const race = statusRace(object);
    if (isReady(bucket)) return `the Bucket is ready, but ${race}`;
    const failure = "the driver cannot create the bucket, or its sidecar is not running.";
    return bucket === undefined ? `${failure} If an administrator finds the Bucket ready, ${race}` : failure;
  },
};

/** In v0.2.2 the controller races with the sidecar, and neither corrects the status later. */
export function statusRace({ metadata: { namespace = "", name } }: KubernetesObject): string {
  return (
    "the controller overwrote the claim's status. Repair it with: " +
    `kubectl patch bucketclaim ${name} -n ${namespace} --subresource=status --type=merge -p '{"status":{"bucketReady":true}}'`
  );
}

export function createProvider(ctx: RunContext) {
  return controlledProvider(ctx, model);
}

export const provider = createProvider(processContext);
