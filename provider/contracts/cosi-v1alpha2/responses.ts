// Converts the responses to the forms of cosi.v1alpha1, so that Secrets, rotation and the state are shared.
import {
  S3AddressingStyle_Style as Style,
  type BucketInfo as WireBucketInfo,
  type CredentialInfo,
  type DriverGrantBucketAccessResponse,
} from "../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { readStringMap } from "../../util/values";
import { entryNames, protocols, type BucketInfo, type GrantedAccess, type Protocol } from "../contract";
import { toMap, withoutEmpty } from "../generated-method";

/** An empty message still identifies its protocol (OS2-008). If the bucket has several, S3 comes first. */
export function readBucketInfo({ s3, azure, gcs }: Partial<WireBucketInfo> = {}): BucketInfo | null {
  if (s3 !== undefined) return { protocol: "S3", region: s3.region, signatureVersion: null };
  if (azure !== undefined) return { protocol: "Azure", storageAccount: azure.storageAccount };
  if (gcs === undefined) return null;
  return { protocol: "GCS", projectId: gcs.projectId, privateKeyName: "", serviceAccount: "" };
}

interface Grant {
  readonly bucketId: string;
  /** The bundled driver's keys get the same Secret with either contract. */
  readonly isBundled: boolean;
  /** The trailer with the entries of a role. */
  readonly role: string | undefined;
}

export function readGrant(
  { buckets, credentials }: DriverGrantBucketAccessResponse,
  { bucketId, isBundled, role = "{}" }: Grant,
): Omit<GrantedAccess, "accountId"> {
  const own = buckets.find((bucket) => bucket.bucketId === bucketId);
  const values = valuesOf(own?.bucketInfo, credentials);
  const entries = protocols.flatMap((protocol) => {
    if (credentials?.[entryNames[protocol]] === undefined) return [];
    const { bucketName = "", addressingStyle = "", ...others } = values[protocol];
    const secrets = withoutEmpty({
      ...others,
      ...parseRole(role),
      bucketName: bucketName === bucketId ? "" : bucketName,
      addressingStyle: isBundled ? "" : addressingStyle,
      certificateAuthority: credentials.certificateAuthority,
    });
    return [[entryNames[protocol], toMap(secrets)] as const];
  });
  // OS2-009
  const isExact = own !== undefined && buckets.length === 1;
  return {
    credentials: new Map(entries),
    ...(!isExact && { problem: `The driver did not grant access to exactly the bucket ${bucketId}` }),
  };
}

const styleNames: Partial<Record<Style, string>> = { [Style.PATH]: "path", [Style.VIRTUAL]: "virtual" };

function valuesOf(
  { s3, azure, gcs }: Partial<WireBucketInfo> = {},
  keys: Partial<CredentialInfo> = {},
): Record<Protocol, Readonly<Record<string, string>>> {
  return {
    S3: readStringMap({
      accessKeyID: keys.s3?.accessKeyId,
      accessSecretKey: keys.s3?.accessSecretKey,
      endpoint: s3?.endpoint,
      region: s3?.region,
      bucketName: s3?.bucketName,
      addressingStyle: styleNames[s3?.addressingStyle?.style ?? Style.UNKNOWN],
    }),
    Azure: readStringMap({
      accessToken: keys.azure?.accessToken,
      expiryTs: keys.azure?.expiryTimestamp,
      storageAccount: azure?.storageAccount,
    }),
    GCS: readStringMap({ ...keys.gcs, ...gcs }),
  };
}

/** An unreadable trailer must not lose the account's ID. The caller rejects a grant that lacks its role. */
function parseRole(json: string): Record<string, string> {
  try {
    return readStringMap(JSON.parse(json));
  } catch {
    return {};
  }
}
