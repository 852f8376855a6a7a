import {
  S3SignatureVersion,
  type CreateBucketResponse,
  type DeleteBucketRequest,
  type GrantBucketAccessRequest,
  type GrantBucketAccessResponse,
  type RevokeBucketAccessRequest,
} from "../../../gen/cosi-2020-02/cosi/v1/cosi";
import type { IssuedCredential, Protocol } from "../contract";
import { withoutEmpty } from "../generated-method";

export type Values = IssuedCredential["values"];

/** All protocol oneofs of the contract have the same members. */
type Case = NonNullable<CreateBucketResponse["Protocol"]>["$case"];

export const caseOf: Readonly<Record<Protocol, Case>> = { S3: "S3", Azure: "AzureBlob", GCS: "Gcs" };

export function readCreated(returned: NonNullable<CreateBucketResponse["Protocol"]>): Values {
  switch (returned.$case) {
    case "S3": {
      const { BucketName, Region, Endpoint, Authentication } = returned.value;
      const bucket = { bucketName: BucketName, region: Region, endpoint: Endpoint };
      const account = accountOf(Authentication && { $case: "S3", value: Authentication });
      return withoutEmpty({ ...bucket, ...account });
    }
    case "Gcs": {
      const { BucketName, ProjectId, Authentication } = returned.value;
      const bucket = { bucketName: BucketName, projectId: ProjectId };
      const account = accountOf(Authentication && { $case: "Gcs", value: Authentication });
      return withoutEmpty({ ...bucket, ...account });
    }
    case "AzureBlob": {
      const { ContainerName, Authentication } = returned.value;
      const account = accountOf(Authentication && { $case: "AzureBlob", value: Authentication });
      return withoutEmpty({ containerName: ContainerName, ...account });
    }
  }
}

/** A grant response describes only the account. */
export function readGranted(returned: NonNullable<GrantBucketAccessResponse["Protocol"]>): Values {
  return withoutEmpty(accountOf(returned));
}

/** Converts the identifier of an existing bucket to response fields. Unknown keys are dropped. */
export function readIdentifier(protocol: Protocol, identifier: Readonly<Record<string, string>>): Values {
  const { bucketName = "", containerName = "", storageAccountName = "" } = identifier;
  switch (protocol) {
    case "S3": {
      const {
        region = "",
        endpoint = "",
        accessKeyId = "",
        userName = "",
        signatureVersion = "",
      } = identifier;
      return withoutEmpty({ bucketName, region, endpoint, accessKeyId, userName, signatureVersion });
    }
    case "GCS": {
      const { projectId = "", serviceAccount = "" } = identifier;
      return withoutEmpty({ bucketName, projectId, serviceAccountName: serviceAccount });
    }
    case "Azure":
      return withoutEmpty({ containerName, storageAccountName });
  }
}

export function nameKeyOf(protocol: Protocol): "bucketName" | "containerName" {
  return protocol === "Azure" ? "containerName" : "bucketName";
}

/** The bucket and account fields of delete, grant and revoke requests. */
type Identifier = NonNullable<DeleteBucketRequest["Protocol"]> &
  NonNullable<RevokeBucketAccessRequest["RequestProtocol"]> &
  NonNullable<GrantBucketAccessRequest["Protocol"]>;

/** @param bucketId Used if `values` has no bucket name. */
export function writeIdentifier(protocol: Protocol, bucketId: string, values: Values): Identifier {
  const field = (name: string): string => values[name] ?? "";
  const bucketName = values[nameKeyOf(protocol)] ?? bucketId;
  switch (protocol) {
    case "S3":
      return {
        $case: "S3",
        value: {
          BucketName: bucketName,
          Region: field("region"),
          Endpoint: field("endpoint"),
          AccessKeyId: field("accessKeyId"),
          UserName: field("userName"),
          SignatureVersion: writeVersion(field("signatureVersion")),
        },
      };
    case "GCS":
      return {
        $case: "Gcs",
        value: {
          BucketName: bucketName,
          ProjectId: field("projectId"),
          PrivateKeyName: field("privateKeyName"),
          ServiceAccountName: field("serviceAccountName"),
        },
      };
    case "Azure":
      return {
        $case: "AzureBlob",
        value: { ContainerName: bucketName, StorageAccountName: field("storageAccountName") },
      };
  }
}

/** Create and grant responses use the same account fields. */
function accountOf(returned: GrantBucketAccessResponse["Protocol"]): Record<string, string> {
  switch (returned?.$case) {
    case "S3": {
      const { AccessKeyId, SecretKey, StsToken, UserName, SignatureVersion } = returned.value;
      return {
        accessKeyId: AccessKeyId,
        secretKey: SecretKey,
        stsToken: StsToken,
        userName: UserName,
        signatureVersion: readVersion(SignatureVersion),
      };
    }
    case "Gcs": {
      const { ServiceAccountName, PrivateKeyName, PrivateKey } = returned.value;
      return {
        serviceAccountName: ServiceAccountName,
        privateKeyName: PrivateKeyName,
        privateKey: PrivateKey,
      };
    }
    case "AzureBlob": {
      const { StorageAccountName, AccountKey, SasToken } = returned.value;
      return { storageAccountName: StorageAccountName, accountKey: AccountKey, sasToken: SasToken };
    }
    case undefined:
      return {};
  }
}

/** Returns an empty string for an unspecified or unrecognized version. */
function readVersion(version: S3SignatureVersion): string {
  if (version === S3SignatureVersion.V2) return "V2";
  return version === S3SignatureVersion.V4 ? "V4" : "";
}

function writeVersion(version: string): S3SignatureVersion {
  if (version === "V2") return S3SignatureVersion.V2;
  return version === "V4" ? S3SignatureVersion.V4 : S3SignatureVersion.VERSION_UNSPECIFIED;
}
