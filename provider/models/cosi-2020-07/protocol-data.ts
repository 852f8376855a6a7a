import { infoOfFields, providerContextOf } from "../../contracts/cosi-2020-07/provider-context";
import type { BucketInfo, ProviderContext } from "../../contracts/contract";
import { nonEmpty, readString, readStringMap, tryParseRecord } from "../../util/values";
import type { BucketRecord } from "./records";
import type { ProtocolFields } from "./specs";
import { bucketNameField, protocolOf, type ApiProtocol } from "../cosi-proposals/protocols";

/** K07-048: maps a create response to the Bucket's protocol fields. Omits empty fields. */
export function fieldsOf(
  protocol: ApiProtocol,
  bucketId: string,
  info: BucketInfo | null | undefined,
  parameters: Readonly<Record<string, string>>,
): ProtocolFields {
  const fields = { [bucketNameField(protocol)]: bucketId, ...infoFields(protocol, info, parameters) };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ""));
}

function infoFields(
  protocol: ApiProtocol,
  info: BucketInfo | null | undefined,
  parameters: Readonly<Record<string, string>>,
): Record<string, string> {
  const generic = info?.providerContext?.kind === "generic" ? info.providerContext.bucketData : {};
  const field = (name: string): string => nonEmpty(generic[name]) ?? parameters[name] ?? "";
  switch (info?.protocol) {
    case "S3": {
      const { region, signatureVersion } = info;
      return { endpoint: field("endpoint"), region, signatureVersion: signatureVersion?.slice(2) ?? "" };
    }
    case "Azure":
      return { storageAccount: info.storageAccount };
    case "GCS": {
      const { privateKeyName, projectId, serviceAccount } = info;
      return { privateKeyName, projectId, serviceAccount };
    }
    case undefined:
      return protocol === "s3" ? { endpoint: field("endpoint") } : {};
  }
}

/** Reconstructs the bucket information for driver calls from any Bucket object. */
export function bucketInfoOf(bucket: BucketRecord): BucketInfo | null {
  const { protocol: apiProtocol, protocolFields: fields, parameters } = bucket;
  if (apiProtocol === undefined) return null;
  const protocol = protocolOf(apiProtocol);
  const info = infoOfFields(protocol, fields);
  const providerContext =
    readContext(bucket.providerContext) ?? providerContextOf({ protocol, parameters, bucketInfo: info });
  return { ...info, providerContext };
}

/** K07-049: serializes a context for the annotation. */
export function writeContext(context: ProviderContext | undefined): string | null {
  return context === undefined ? null : JSON.stringify(context);
}

/** `undefined` for a missing or malformed annotation. The caller then derives the context. */
function readContext(json: string | undefined): ProviderContext | undefined {
  const value = tryParseRecord(json);
  if (value === undefined) return undefined;
  const text = (key: string): string => readString(value[key]);
  switch (value["kind"]) {
    case "s3":
      return { kind: "s3", location: text("location") };
    case "gcs":
      return { kind: "gcs", location: text("location"), project: text("project") };
    case "azure":
      return { kind: "azure" };
    case "generic":
      return { kind: "generic", bucketData: readStringMap(value["bucketData"]) };
    default:
      return undefined;
  }
}
