import {
  S3SignatureVersion,
  type GrantBucketAccessResponse_ProtocolS3,
} from "../../../../gen/cosi-2020-02/cosi/v1/cosi";
import type { Grant } from "../../core/accounts";

/** The account and key in a create or grant response. */
export function s3Account({ accountId, key }: Grant): GrantBucketAccessResponse_ProtocolS3 {
  return {
    AccessKeyId: key.id,
    SecretKey: key.secret,
    StsToken: "",
    UserName: accountId,
    SignatureVersion: S3SignatureVersion.V4,
  };
}
