import {
  AccessMode_Mode as Mode,
  AuthenticationType_Type as Authentication,
  ObjectProtocol_Type,
  type AccessRequestedBucket,
} from "../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { CosiError } from "../../util/errors";
import { accessModeProblem } from "../fields/access-mode";
import type { AccessMode, AccessTerms, AuthenticationType, BucketContext, Protocol } from "../contract";
import { toMap } from "../generated-method";

export const wireProtocols: Readonly<Record<Protocol, ObjectProtocol_Type>> = {
  S3: ObjectProtocol_Type.S3,
  Azure: ObjectProtocol_Type.AZURE,
  GCS: ObjectProtocol_Type.GCS,
};

const wireModes: Readonly<Record<AccessMode, Mode>> = {
  rw: Mode.READ_WRITE,
  ro: Mode.READ_ONLY,
  wo: Mode.WRITE_ONLY,
};

type Parameters = Readonly<Record<string, string>>;

/**
 * The rights that the parameter `accessMode` asks for. No category is left as `ANY`, which would let the driver grant
 * anything (OS2-010). A key may read its bucket's settings, but never change them.
 *
 * @throws CosiError for an invalid mode that the preview could not see.
 */
export function requestedBucket(bucketId: string, { accessMode = "rw" }: Parameters): AccessRequestedBucket {
  const problem = accessModeProblem(accessMode);
  if (problem !== undefined) throw new CosiError("InvalidArgument", `parameters ${problem}`);
  const objects = { mode: wireModes[accessMode as AccessMode] };
  return {
    bucketId,
    objectDataAccessMode: objects,
    objectMetadataAccessMode: objects,
    bucketMetadataAccessMode: { mode: Mode.READ_ONLY },
  };
}

/** The request has fields for the mode, and a driver may reject a parameter that it does not know. */
export function withoutMode(parameters: Parameters): Parameters {
  return Object.fromEntries(Object.entries(parameters).filter(([key]) => key !== "accessMode"));
}

/** The fields that a revoke repeats from its grant. */
export function accountFields(
  access: BucketContext & AccessTerms & { readonly authenticationType?: AuthenticationType },
  parameters: Parameters,
) {
  const { bucketInfo, serviceAccount, protocol = bucketInfo?.protocol ?? "S3" } = access;
  const isKeyless = access.authenticationType === "IAM";
  return {
    protocol: { type: wireProtocols[protocol] },
    authenticationType: { type: isKeyless ? Authentication.SERVICE_ACCOUNT : Authentication.KEY },
    serviceAccountName: isKeyless ? (serviceAccount?.name ?? "") : "",
    parameters: toMap(parameters),
  };
}
