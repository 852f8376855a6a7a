import type * as pulumi from "@pulumi/pulumi";
import type { Claim } from "../../provider/models/objectbucket/claim";
import type { ClaimId } from "../../provider/models/objectbucket/claim-state";
import type { ClaimClass } from "../../provider/models/objectbucket/class-parameters";
import type { Bucket } from "../../provider/resources/bucket/bucket";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { BucketConnection } from "../secrets/object-bucket-keys";
import type { ClaimOptions } from "./claim-options";

/** Names of the objects that belong to the claim. */
export interface ObjectNames {
  readonly secretName: pulumi.Output<string>;
  readonly configMapName: pulumi.Output<string>;
  readonly objectBucketName: pulumi.Output<string>;
}

/** A declared claim and the values that the later resources need. */
export interface DeclaredClaim {
  readonly claim: Claim;
  readonly id: pulumi.Output<ClaimId>;
  readonly reference: {
    readonly namespace: pulumi.Output<string>;
    readonly name: pulumi.Output<string>;
    readonly uid: pulumi.Output<string>;
    /** Replaces `uid` once the claim was recreated. */
    readonly currentUid: pulumi.Output<string | undefined> | undefined;
  };
  /** The stored class values. Secret if any parameter is. */
  readonly copy: pulumi.Output<ClaimClass>;
  /** The claim's own `reclaimPolicy`. */
  readonly policy: pulumi.Output<DeletionPolicy> | undefined;
  readonly options: ClaimOptions;
}

/** The result of a grant. */
export interface Granted {
  readonly bucket: Bucket;
  /** The resource that issued the credentials. */
  readonly resource: pulumi.Resource;
  readonly accountId: pulumi.Output<string>;
  readonly bucketId: pulumi.Output<string>;
  /** `null` if the bucket has the requested name. */
  readonly bucketName: pulumi.Output<string | null>;
  readonly accessKeyId: pulumi.Output<string>;
  readonly secretAccessKey: pulumi.Output<string>;
  /** The driver's other values, for templates. */
  readonly extra?: () => pulumi.Output<Record<string, string> | undefined>;
  readonly prefix?: () => pulumi.Output<string | undefined> | undefined;
  readonly endpoint: pulumi.Output<string | null>;
  readonly region: pulumi.Output<string | null>;
  /** Changes with the keys. */
  readonly checksum: pulumi.Output<string | null>;
}

/** The outputs that both modes provide. */
export interface ClaimOutputs extends Pick<Granted, "accessKeyId" | "secretAccessKey" | "checksum"> {
  /** Absent in controller mode. */
  readonly classParameters?: () => pulumi.Output<Record<string, string>>;
  /** Direct mode only. */
  readonly bucket?: Granted["bucket"];
  /** The resources that workloads must wait for. */
  readonly last: readonly (pulumi.CustomResource | undefined)[];
  /** The Secret and ConfigMap, if they are not among `last`. */
  readonly written?: readonly pulumi.Resource[];
  readonly claimName: pulumi.Output<string>;
  readonly phase: pulumi.Output<string>;
  readonly connection: pulumi.Output<BucketConnection>;
  readonly names: ObjectNames;
}
