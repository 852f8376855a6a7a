import * as pulumi from "@pulumi/pulumi";
import { computedName, maximumNameLength } from "../../provider/contracts/fields/naming";
import { parseStoreUrl } from "../../provider/resources/bucket-access/secret-data";
import { LayoutError } from "../../provider/resources/bucket-access/secret-layouts";
import { AppSecret } from "../../provider/resources/kubernetes/app-secret-resource";
import { nonEmpty } from "../../provider/util/values";
import { ignoreChangesFor } from "../kubernetes/ignored-changes";
import { stackName } from "../kubernetes/installation";
import { objectNameInput, validateInput } from "../kubernetes/validation";
import { extraKeys } from "../secrets/extra-keys";
import { checksumOf, secretCustomizer } from "../secrets/secret-content";
import type { AppBucket } from "./app-bucket";
import type { AppAccessArgs } from "./args";
import type { AppScope } from "./scope";
import type { Grant } from "./storage";

/** The outputs that describe a workload's key and Secret. */
export type WorkloadOutputs = Pick<
  AppBucket,
  | "envFrom"
  | "podAnnotations"
  | "namespace"
  | "secretName"
  | "checksum"
  | "endpoint"
  | "region"
  | "accessKeyId"
  | "secretAccessKey"
>;

/** S3 clients need a region for their signatures, and stores without regions accept this one. */
const defaultRegion = "us-east-1";

/** The keys that every Secret has. */
export const standardKeys: readonly string[] = [
  "AWS_ACCESS_KEY_ID",
  "AWS_SECRET_ACCESS_KEY",
  "AWS_REGION",
  "AWS_DEFAULT_REGION",
  "AWS_ENDPOINT_URL_S3",
  "BUCKET_NAME",
  "S3_FORCE_PATH_STYLE",
];

/**
 * Validates the Secret's arguments, and returns the function that declares it for a key of any source.
 *
 * @param variables If the key covers several buckets, the variable for each name, starting with the main bucket.
 */
export function workloadSecret(
  scope: AppScope,
  args: AppAccessArgs,
  variables: readonly string[] = [],
): (grant: Grant) => WorkloadOutputs {
  const name = objectNameInput(scope, "secretName", args.secretName ?? scope.logicalName);
  const customize = secretCustomizer(scope, args, { reservedKeys: [...standardKeys, ...variables] });
  return (grant) => {
    const connection = connectionOf(scope, args, grant);
    const { endpoint, region, accessKeyId, secretAccessKey } = connection;
    const base = pulumi
      .all([pulumi.output(connection), args.pathStyle, grant.additionalBucketNames])
      .apply(([known, pathStyle, others = []]) => {
        const credentials = { ...known, ...s3, accessSecretKey: known.secretAccessKey };
        const names = [known.bucketName, ...others];
        return {
          ...extraKeys(
            ["aws-environment", "path-style"],
            { bucketId: known.bucketName, credentials },
            pathStyle,
          ),
          ...Object.fromEntries(variables.map((variable, index) => [variable, names[index] ?? ""])),
        };
      });
    const { data } = customize({ data: base, checksum: pulumi.output(null), connection });
    const secret = new AppSecret(
      scope.logicalName,
      {
        kubernetes: grant.target,
        stack: stackName(),
        resource: scope.resource,
        namespace: scope.namespace,
        name,
        isDefaultName: args.secretName === undefined,
        data,
        labels: args.secretLabels,
        annotations: args.secretAnnotations,
        clusterUid: args.clusterUid,
      },
      {
        parent: scope.component,
        ...ignoreChangesFor(scope, { secretLabels: ["labels"], secretAnnotations: ["annotations"] }),
      },
    );
    // With the name, workloads also wait for the Secret.
    const written = pulumi.all([secret.name, checksumOf(data)]);
    return {
      envFrom: secret.name.apply((known) => [{ secretRef: { name: known } }]),
      podAnnotations: written.apply(([known, checksum]) => ({ [checksumAnnotation(known)]: checksum })),
      namespace: scope.namespace,
      secretName: secret.name,
      checksum: written.apply(([, checksum]) => checksum),
      endpoint,
      region,
      accessKeyId,
      secretAccessKey,
    };
  };
}

const s3 = { protocol: "S3", accessToken: null, expiry: null } as const;

/** Fills in what sources report differently, and rejects a key that the workload could not use. */
function connectionOf(scope: AppScope, args: AppAccessArgs, grant: Grant) {
  const key = (value: pulumi.Output<string | null>) =>
    validateInput<string | null, string>(scope, value, (known) => {
      if (nonEmpty(known) !== undefined) return known ?? "";
      throw new LayoutError("The source returned no S3 key. Use a driver or class that issues S3 keys.");
    });
  return {
    bucketName: grant.bucketName,
    endpoint: validateInput<(string | null | undefined)[], string>(
      scope,
      [args.endpointOverride, grant.endpoint],
      ([override, reported]) => {
        const url = parseStoreUrl(override ?? reported);
        if (url !== undefined) return url.href.replace(/\/$/, "");
        // Without an endpoint, an SDK would send the workload's requests to Amazon.
        throw new LayoutError("The source returned no http or https endpoint. Set endpointOverride.");
      },
    ),
    region: pulumi
      .all([grant.region, args.region])
      .apply(([reported, fallback]) => nonEmpty(reported) ?? nonEmpty(fallback) ?? defaultRegion),
    accessKeyId: key(grant.accessKeyId),
    secretAccessKey: key(grant.accessSecretKey),
  };
}

/** Differs between Secrets, so that a Pod can merge the annotations of several. */
function checksumAnnotation(secretName: string): string {
  const name = secretName.length > maximumNameLength ? computedName("", secretName, null) : secretName;
  return `checksum.pulumi-cosi/${name}`;
}
