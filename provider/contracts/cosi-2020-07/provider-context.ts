import type { ProviderContext as WireContext } from "../../../gen/cosi-2020-07/cosi/v1/cosi";
import { nonEmpty } from "../../util/values";
import type { BucketInfo, Protocol, ProviderContext } from "../contract";
import { withoutEmpty } from "../generated-method";

type Parameters = Readonly<Record<string, string>>;

export interface BucketDetails {
  readonly protocol: Protocol;
  readonly parameters: Parameters;
  /** From the create response, or from the program for an adopted bucket. */
  readonly bucketInfo?: BucketInfo | null | undefined;
}

/**
 * The context that the create returned, or else one derived from the bucket info and parameters. Source: COSI
 * proposal of 2020-07-08, gRPC Definitions. The parameter names were chosen by this project.
 */
export function contextOf(known: BucketDetails): WireContext {
  return toWire(providerContextOf(known));
}

export function providerContextOf({ protocol, parameters, bucketInfo }: BucketDetails): ProviderContext {
  if (bucketInfo?.providerContext !== undefined) return bucketInfo.providerContext;
  switch (protocol) {
    case "S3": {
      const region = bucketInfo?.protocol === "S3" ? bucketInfo.region : "";
      return { kind: "s3", location: locationOf(parameters, region) };
    }
    case "GCS": {
      const project = bucketInfo?.protocol === "GCS" ? bucketInfo.projectId : "";
      return {
        kind: "gcs",
        location: locationOf(parameters),
        project: projectOf(parameters, project),
      };
    }
    case "Azure":
      return { kind: "azure" };
  }
}

export function readContext(wire: WireContext | undefined): ProviderContext | null {
  const context = wire?.context;
  switch (context?.$case) {
    case "s3Context":
      return { kind: "s3", location: context.value.location };
    case "gcsContext":
      return { kind: "gcs", location: context.value.location, project: context.value.project };
    case "azureContext":
      return { kind: "azure" };
    case "genericContext":
      return { kind: "generic", bucketData: Object.fromEntries(context.value.bucketData) };
    case undefined:
      return null;
  }
}

/** Builds the bucket info from the driver's context. Missing fields come from class parameters of the same name. */
export function bucketInfoOf(
  protocol: Protocol,
  context: ProviderContext | null,
  parameters: Parameters,
): BucketInfo {
  const fields = { ...parameters, ...(context && withoutEmpty(fieldsOf(context))) };
  // Drivers and class parameters may use lower case.
  const signatureVersion = fields["signatureVersion"]?.toUpperCase() ?? "";
  const info = infoOfFields(protocol, { ...fields, signatureVersion });
  return context === null ? info : { ...info, providerContext: context };
}

/** The bucket info for the fields of a Bucket's protocol. Missing fields are empty. */
export function infoOfFields(protocol: Protocol, fields: Parameters): BucketInfo {
  const field = (name: string): string => fields[name] ?? "";
  switch (protocol) {
    case "S3": {
      const version = field("signatureVersion");
      const signatureVersion = version === "V2" ? "S3V2" : version === "V4" ? "S3V4" : null;
      return { protocol, region: field("region"), signatureVersion };
    }
    case "Azure":
      return { protocol, storageAccount: field("storageAccount") };
    case "GCS":
      return {
        protocol,
        privateKeyName: field("privateKeyName"),
        projectId: field("projectId"),
        serviceAccount: field("serviceAccount"),
      };
  }
}

/** Maps a context to the field names of a Bucket's protocol. */
function fieldsOf(context: ProviderContext): Parameters {
  switch (context.kind) {
    case "s3":
      return { region: context.location };
    case "gcs":
      return { projectId: context.project };
    case "azure":
      return {};
    case "generic":
      return context.bucketData;
  }
}

function toWire(context: ProviderContext): WireContext {
  switch (context.kind) {
    case "s3":
      return { context: { $case: "s3Context", value: { location: context.location } } };
    case "gcs": {
      const { location, project } = context;
      return { context: { $case: "gcsContext", value: { location, project } } };
    }
    case "azure":
      return { context: { $case: "azureContext", value: {} } };
    case "generic":
      return {
        context: {
          $case: "genericContext",
          value: { bucketData: new Map(Object.entries(context.bucketData)) },
        },
      };
  }
}

/** The parameter takes precedence, so that later calls send the same location as the create. */
function locationOf({ location, region }: Parameters, known = ""): string {
  return nonEmpty(location) ?? nonEmpty(known) ?? region ?? "";
}

function projectOf({ project, projectId }: Parameters, known = ""): string {
  return nonEmpty(project) ?? nonEmpty(known) ?? projectId ?? "";
}
