import * as pulumi from "@pulumi/pulumi";
import type { AdoptedClaim } from "../../provider/models/objectbucket/adopted-claim";
import { brownfieldBucketOf } from "../../provider/models/objectbucket/class-parameters";
import { endpointOf, endpointProblem, inClusterEndpoint } from "../../provider/models/objectbucket/endpoint";
import type { NamedComponent } from "../kubernetes/custom-resource";
import { ProblemError, validateInput } from "../kubernetes/validation";
import type { BucketConnection } from "../secrets/object-bucket-keys";
import type { ObjectBucketClaimArgs } from "./claim-args";
import type { Granted, DeclaredClaim } from "./declared-claim";

export interface RawConnection {
  readonly bucketName: string;
  readonly endpoint: string | undefined;
  readonly region: string;
  readonly subRegion: string;
}

export function parseConnection({ endpoint, ...raw }: RawConnection): BucketConnection {
  if (endpoint === undefined || endpoint === "") {
    throw new ProblemError(
      "endpoint is missing, and the driver returned none. Set endpoint on the claim, or set the class parameter " +
        "endpoint, or objectStoreName and objectStoreNamespace.",
    );
  }
  const problem = endpointProblem(endpoint);
  if (problem !== undefined)
    throw new ProblemError(`Set a valid endpoint on the claim. The current endpoint ${problem}`);
  return { ...raw, endpoint: endpointOf(endpoint) };
}

/** OBC-051: the fallback for a value that the driver does not return. */
export function classFallback(
  parameters: Readonly<Record<string, string>>,
  key: "endpoint" | "region",
): string | undefined {
  const value = parameters[key];
  if (value !== undefined && value !== "") return value;
  return key === "endpoint" ? inClusterEndpoint(parameters) : undefined;
}

/** Resolves the connection details from the arguments, the driver and the class (OBC-049 to OBC-051). */
export function resolveConnection(
  scope: NamedComponent,
  args: ObjectBucketClaimArgs,
  { id, copy }: DeclaredClaim,
  granted: Granted,
  adopted: AdoptedClaim | undefined,
): pulumi.Output<BucketConnection> {
  const raw = pulumi
    .all([
      pulumi.all([id, pulumi.unsecret(copy), args.endpointOverride ?? args.endpoint, args.region]),
      // Safe to unwrap: an endpoint that contains credentials is rejected below, unless it is overridden.
      pulumi.all([pulumi.unsecret(granted.endpoint), granted.region, adopted?.endpoint, granted.bucketName]),
    ])
    .apply(
      ([
        [{ isExisting, bucket }, { parameters }, endpoint, region],
        [driverEndpoint, driverRegion, found, driverBucketName],
      ]): RawConnection => ({
        bucketName:
          found?.bucketName ??
          driverBucketName ??
          (isExisting ? (brownfieldBucketOf(parameters)?.bucketName ?? bucket) : bucket),
        endpoint:
          endpoint ??
          (found === undefined
            ? undefined
            : `${found.ssl ? "https" : "http"}://${found.host}:${found.port}`) ??
          driverEndpoint ??
          classFallback(parameters, "endpoint"),
        // An adopted claim's empty region is preserved.
        region: region ?? found?.region ?? driverRegion ?? classFallback(parameters, "region") ?? "",
        subRegion: found?.subRegion ?? "",
      }),
    );
  return validateInput<RawConnection, BucketConnection>(scope, raw, parseConnection);
}
