import type * as pulumi from "@pulumi/pulumi";
import { isRecord } from "../../provider/util/values";
import { protocolFields } from "../../provider/models/cosi-2020-07/specs";
import {
  apiProtocols,
  bucketNameField,
  type ApiProtocol,
} from "../../provider/models/cosi-proposals/protocols";
import { validProtocol, signatureVersions } from "../cosi-proposals/values";
import { ProblemError, quoted, invalidValue, requireValue, requireOneOf } from "../kubernetes/validation";

/** An Azure Blob Storage container. */
export interface AzureBlobArgs {
  /** Name of the container. */
  containerName: pulumi.Input<string>;
  /**
   * The container's storage account.
   *
   * @default none
   */
  storageAccount?: pulumi.Input<string>;
}

/** A bucket in an S3-compatible store. */
export interface S3Args {
  /** Name of the bucket. */
  bucketName: pulumi.Input<string>;
  /**
   * URL of the store.
   *
   * @default none
   */
  endpoint?: pulumi.Input<string>;
  /**
   * Region of the bucket.
   *
   * @default none
   */
  region?: pulumi.Input<string>;
  /**
   * Signature version: `V2` or `V4`.
   *
   * @default none
   */
  signatureVersion?: pulumi.Input<string>;
}

/** A Google Cloud Storage bucket. */
export interface GcsArgs {
  /** Name of the bucket. */
  bucketName: pulumi.Input<string>;
  /**
   * Name of a private key.
   *
   * @default none
   */
  privateKeyName?: pulumi.Input<string>;
  /**
   * The bucket's project.
   *
   * @default none
   */
  projectId?: pulumi.Input<string>;
  /**
   * A service account.
   *
   * @default none
   */
  serviceAccount?: pulumi.Input<string>;
}

/** The protocol and location of a bucket. Set exactly one of `azureBlob`, `s3` and `gcs`. */
export interface BucketProtocolArgs {
  /**
   * The member that is set: `s3`, `gcs` or `azureBlob`.
   *
   * @default inferred
   */
  protocolSignature?: pulumi.Input<string>;
  /**
   * An Azure Blob Storage container.
   *
   * @default none
   */
  azureBlob?: pulumi.Input<AzureBlobArgs>;
  /**
   * A bucket in an S3-compatible store.
   *
   * @default none
   */
  s3?: pulumi.Input<S3Args>;
  /**
   * A Google Cloud Storage bucket.
   *
   * @default none
   */
  gcs?: pulumi.Input<GcsArgs>;
}

export interface BucketProtocol {
  readonly protocol: ApiProtocol;
  readonly fields: Record<string, string>;
}

/** K07-036, K07-046, K07-047: validates the `protocol` argument and returns its only member. */
export function bucketProtocol(value: unknown): BucketProtocol {
  if (!isRecord(value)) throw invalidValue("protocol", value, "an object such as { s3: { bucketName } }");
  const { protocolSignature, ...members } = value;
  const unknown = Object.keys(members).find((key) => !apiProtocols.some((known) => known === key));
  if (unknown !== undefined) {
    throw new ProblemError(`protocol has ${JSON.stringify(unknown)}. Use one of ${quoted(apiProtocols)}.`);
  }
  const [protocol, ...others] = apiProtocols.filter((known) => (members[known] ?? undefined) !== undefined);
  if (protocol === undefined) {
    const expected =
      protocolSignature === undefined ? apiProtocols : [validProtocol(signature, protocolSignature)];
    throw new ProblemError(`protocol has no member. Set ${expected.join(" or ")}.`);
  }
  if (others.length > 0) {
    throw new ProblemError(`protocol has ${quoted([protocol, ...others])}. Set only one of them.`);
  }
  if (protocolSignature !== undefined && validProtocol(signature, protocolSignature) !== protocol) {
    throw new ProblemError(
      `${signature} is ${JSON.stringify(protocolSignature)}, but "${protocol}" is set. Correct or remove protocolSignature.`,
    );
  }
  return { protocol, fields: fieldsOf(protocol, members[protocol]) };
}

const signature = "protocol.protocolSignature";

function fieldsOf(protocol: ApiProtocol, member: unknown): Record<string, string> {
  const where = `protocol.${protocol}`;
  if (!isRecord(member)) throw invalidValue(where, member, "an object");
  const known = protocolFields[protocol];
  const fields: Record<string, string> = {};
  for (const [key, value] of Object.entries(member)) {
    if (!known.includes(key)) {
      throw new ProblemError(`${where} has ${JSON.stringify(key)}. Valid fields are ${quoted(known)}.`);
    }
    if (value === undefined || value === null || value === "") continue;
    if (typeof value !== "string") throw invalidValue(`${where}.${key}`, value, "a string");
    fields[key] = value;
  }
  const nameField = bucketNameField(protocol);
  requireValue(`${where}.${nameField}`, fields[nameField]);
  requireOneOf(`${where}.signatureVersion`, fields["signatureVersion"], signatureVersions);
  return fields;
}
