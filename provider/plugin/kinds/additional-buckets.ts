import * as pulumi from "@pulumi/pulumi";
import type { InputProblem } from "../../pulumi/inputs/described";
import { unwrapSecret } from "../../pulumi/inputs/value-problems";
import { isRecord, isUnknown, plain } from "../../util/values";
import type { Properties } from "../properties";
import { unpackReference } from "../references";
import { entriesOf } from "../secrets";

/** Replaces each bucket reference by its name and ID, which drops the driver's secrets. */
export function flattenAdditionalBuckets(inputs: Properties): Properties {
  const unknown = pulumi.runtime.unknownValue;
  return mapEntries(inputs, ({ bucket, ...entry }) => {
    if ("bucketName" in entry) return entry;
    const parts = entriesOf(unpackReference(bucket, { within: {} })) ?? { name: unknown, bucketId: unknown };
    const driverSeed = plain(entriesOf(parts["driver"])?.["seed"]);
    return { ...entry, bucketName: parts["name"], bucketId: parts["bucketId"], driverSeed };
  });
}

/** Restores the shape that the schema declares. */
export function nestAdditionalBuckets(inputs: Properties): Properties {
  return mapEntries(inputs, ({ bucketName: name, bucketId, accessMode }) => ({
    bucket: { name, bucketId },
    accessMode,
  }));
}

export function additionalBucketProblems(inputs: Properties): InputProblem[] {
  const entries = plain(inputs["additionalBuckets"]);
  if (!Array.isArray(entries)) return [];
  return entries.flatMap((entry: unknown, index) => {
    const bucket = isRecord(entry) ? entry["bucket"] : entry;
    if (isUnknown(bucket) || (isRecord(bucket) && "name" in bucket && "bucketId" in bucket)) return [];
    return [
      {
        property: `additionalBuckets[${index}].bucket`,
        reason: "must be the reference output of a cosi:Bucket.",
      },
    ];
  });
}

function mapEntries(inputs: Properties, convert: (entry: Properties) => Properties): Properties {
  const entries = unwrapSecret(inputs["additionalBuckets"]);
  if (!Array.isArray(entries)) return inputs;
  // SDKs mark the whole list as secret if one reference contains a driver's secrets.
  const additionalBuckets = entries.map(unwrapSecret).map((entry) => convert(isRecord(entry) ? entry : {}));
  return { ...inputs, additionalBuckets };
}
