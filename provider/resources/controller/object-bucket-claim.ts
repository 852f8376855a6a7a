import { decoded, secretFormat } from "../../kubernetes/data-object-format";
import { stringAt, stringsAt } from "../../kubernetes/fields";
import { configMapKind, describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { objectBucketClaimKind, objectBucketKind, storageClassKind } from "../../models/objectbucket/kinds";
import { readClaim, readObjectBucket } from "../../models/objectbucket/records";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { CosiError } from "../../util/errors";
import { ifAllowed, type ControlledKind } from "./kind";
import { controlledProvider } from "./lifecycle";

const objectBucketName = ({ metadata: { namespace = "", name }, spec }: KubernetesObject) =>
  stringAt(spec, "objectBucketName") ?? `obc-${namespace}-${name}`;

const model: ControlledKind = {
  kind: objectBucketClaimKind,
  bucket: { kind: objectBucketKind, policyField: "reclaimPolicy", name: objectBucketName },
  source: (claim) => ({ kind: storageClassKind, name: readClaim(claim).storageClassName }),
  generated: ({ metadata: { namespace, name } }) =>
    [secretKind, configMapKind].map((kind) => ({ kind, namespace, name })),
  isReady: (claim) => readClaim(claim).phase === "Bound",

  // OBC-109: accepts the keys of released operators and those of the design document.
  read({ object, generated: [secret, configMap] }) {
    const keys = secret && decoded(secretFormat, secret);
    const configMapData = stringsAt(configMap, "data");
    const key = (name: string) =>
      stringAt(keys, `AWS_${name}`) ?? stringAt(keys, name) ?? missing(object, `AWS_${name}`);
    const value = (name: string) => stringAt(configMapData, name) ?? stringAt(configMapData, `S3_${name}`);
    return {
      bucketName: value("BUCKET_NAME") ?? missing(object, "BUCKET_NAME"),
      objectBucketName: objectBucketName(object),
      configMapData,
      credentials: {
        protocol: "S3",
        accessKeyId: key("ACCESS_KEY_ID"),
        accessSecretKey: key("SECRET_ACCESS_KEY"),
        endpoint: endpointUrl(value("BUCKET_HOST"), value("BUCKET_PORT"), value("BUCKET_SSL")),
        region: value("BUCKET_REGION"),
        accessToken: null,
        expiry: null,
      },
    };
  },

  async beforeCreate(client, claim, storageClass, log) {
    if (stringAt(storageClass, "parameters", "bucketName") !== null) return;
    const name = describe(objectBucketClaimKind, claim.metadata);
    const { bucketName, storageClassName } = readClaim(claim);
    if (bucketName === "") {
      if (storageClass === undefined || stringAt(claim, "spec", "generateBucketName") !== null) return;
      throw new CosiError(
        "InvalidArgument",
        `${name}: the class names no bucket. Set bucketName or generateBucketName.`,
      );
    }
    // OBC-113: Rook would transfer the bucket to the new claim.
    const buckets = await ifAllowed(client.list(objectBucketKind));
    if (buckets === null) {
      log.warn(
        objectBucketClaimKind.kind,
        pathOf(claim.metadata),
        `you may not list ObjectBuckets. Make sure that no other claim uses bucket "${bucketName}".`,
      );
    }
    const other = buckets?.find((bucket) => {
      const record = readObjectBucket(bucket);
      return record.storageClassName === storageClassName && record.endpoint.bucketName === bucketName;
    });
    if (other === undefined) return;
    throw new CosiError(
      "ForeignObject",
      `${name}: bucket "${bucketName}" belongs to ${describe(objectBucketKind, other.metadata)}. Choose another bucketName.`,
    );
  },

  likelyCause({ object }) {
    const { phase, deletionTimestamp } = readClaim(object);
    if (deletionTimestamp !== undefined)
      return "the StorageClass was deleted, the operator is not running, or it cannot delete the bucket.";
    if (phase === "Bound")
      return "the claim's Secret or ConfigMap was deleted. Restore it or restart the operator.";
    return phase === undefined
      ? "no operator has processed the claim. Check that one is running for the class's provisioner."
      : "the operator cannot provision the bucket. Check its log.";
  },
};

function missing({ metadata }: KubernetesObject, key: string): never {
  throw new CosiError(
    "UnusableCredentials",
    `The operator wrote no ${key} for ${describe(objectBucketClaimKind, metadata)}. Check its log.`,
  );
}

/** Rook does not record whether the endpoint uses TLS, so port 443 implies it. */
function endpointUrl(host: string | null, port: string | null, ssl: string | null): string | null {
  if (host === null) return null;
  const usesTls = ssl === null ? port === "443" : /^(yes|true)$/i.test(ssl);
  const url = host.includes("://") ? host : `${usesTls ? "https" : "http"}://${host}`;
  return port === null || /:\d+$/.test(url) ? url : `${url}:${port}`;
}

export function createProvider(ctx: RunContext) {
  return controlledProvider(ctx, model);
}

export const provider = createProvider(processContext);
