// The controller's driver may report a revoke and do none, so the key that a `trigger` has replaced is tried at its endpoint.
import { isAmazonEndpoint } from "../../driver/s3-settings";
import { stringAt } from "../../kubernetes/fields";
import { pathOf } from "../../kubernetes/object";
import { bucketClaimKind } from "../../models/objectstorage-v1alpha1/kinds";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";
import { overrideVariable } from "../bucket-access/checking/key-verifier";
import { keepsWorking, revokeSeconds } from "../bucket-access/checking/repeated-probe";
import { probeBucket } from "../bucket-access/checking/s3-probe";
import { parseStoreUrl } from "../bucket-access/credentials/secret-data";
import { accountOf, grantedRightsOf } from "./account";
import type { ControlledOutputs } from "./state";

export async function stillWorksAtEndpoint(ctx: RunContext, access: ControlledOutputs): Promise<boolean> {
  const { credentials, timeoutSeconds = revokeSeconds } = access;
  const url = parseStoreUrl(credentials?.endpoint);
  const { accessKeyId, accessSecretKey, region } = credentials ?? {};
  if (!url || !accessKeyId || !accessSecretKey || process.env[overrideVariable] === "false") return false;
  const bucket = await bucketNameOf(ctx, access);
  if (bucket === null) return false;
  const target = {
    endpoint: url.origin + url.pathname.replace(/\/$/, ""),
    region: region ?? "us-east-1",
    bucket,
    prefix: grantedRightsOf(access)?.parameters?.["prefix"],
    pathStyle: !isAmazonEndpoint(url.href),
    accessKeyId,
    secretAccessKey: accessSecretKey,
  };
  return keepsWorking(
    ctx,
    pathOf(access),
    () => probeBucket(target),
    Math.min(timeoutSeconds, revokeSeconds),
  );
}

/** The name in an app component's Secret, or else that of the claim's Bucket, which most drivers give to the bucket too. */
async function bucketNameOf(ctx: RunContext, access: ControlledOutputs): Promise<string | null> {
  const { kubernetes, namespace, spec, storeBucketName } = access;
  const written = ctx.accesses.secretOf(accountOf(ctx, access).record.component).declared?.data[
    "BUCKET_NAME"
  ];
  if (written) return written;
  if (storeBucketName) return storeBucketName;
  try {
    const client = await ctx.clusters.connect(kubernetes ?? {});
    const claim = await client.get(bucketClaimKind, {
      namespace,
      name: stringAt(spec, "bucketClaimName") ?? "",
    });
    return stringAt(claim, "status", "bucketName");
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
    return null;
  }
}
