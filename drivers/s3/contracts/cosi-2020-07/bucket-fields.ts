import { DataProtocol, type ProviderContext } from "../../../../gen/cosi-2020-07/cosi/v1/cosi";
import { DriverError } from "../../../common/driver-error";
import { quote } from "../../../common/text";
import type { Parameters } from "../../core/parameters";
import { type Call, NamedError } from "./error-names";

/** The fields common to all requests. */
export interface BucketFields {
  readonly bucketName: string;
  readonly requestProtocol: DataProtocol;
  readonly providerContext?: ProviderContext | undefined;
}

/**
 * Validates the bucket name, the protocol and the optional S3 context.
 *
 * @throws DriverError `invalid-argument` naming the field.
 */
export function checkBucketFields(
  call: Call,
  { bucketName, requestProtocol, providerContext }: BucketFields,
): void {
  if (bucketName === "") {
    throw new DriverError("invalid-argument", "bucket_name is required");
  }
  if (requestProtocol !== DataProtocol.S3) {
    const given =
      requestProtocol in DataProtocol ? DataProtocol[requestProtocol] : `number ${String(requestProtocol)}`;
    const reason = `request_protocol ${given} is not supported, only S3`;
    throw call === "CREATE"
      ? new NamedError("CREATE_INVALID_PROTOCOL", reason)
      : new DriverError("invalid-argument", reason);
  }
  const context = providerContext?.context;
  if (context !== undefined && context.$case !== "s3Context") {
    throw new DriverError("invalid-argument", "provider_context is not an S3 context");
  }
}

/**
 * Converts to core parameters. `location`, in the parameters or the context, becomes the region.
 *
 * @throws DriverError `invalid-argument` if the two locations differ.
 */
export function bucketParameters(
  driverParameters: Parameters,
  providerContext: ProviderContext | undefined,
): Parameters {
  const parameters = new Map(driverParameters);
  const context = providerContext?.context;
  const contextLocation = context?.$case === "s3Context" ? context.value.location : "";
  const regions = new Set(
    [driverParameters.get("region"), driverParameters.get("location"), contextLocation].flatMap(
      (region = "") => (region === "" ? [] : region),
    ),
  );
  parameters.delete("location");
  const [region, ...others] = regions;
  if (others.length > 0) {
    throw new DriverError(
      "invalid-argument",
      `region, location and the location of provider_context differ: ${[...regions].map(quote).join(", ")}`,
    );
  }
  return region === undefined ? parameters : parameters.set("region", region);
}
