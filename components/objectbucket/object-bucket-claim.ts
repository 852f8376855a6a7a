import * as pulumi from "@pulumi/pulumi";
import { readClaimId } from "../../provider/models/objectbucket/claim-state";
import { brownfieldBucketOf } from "../../provider/models/objectbucket/class-parameters";
import { decidingText } from "../../provider/pulumi/inputs/limits";
import { unknownIfNull } from "../../provider/pulumi/sdk-workarounds";
import type { Cluster } from "../kubernetes/cluster";
import { ComponentResource, guardedArguments } from "../kubernetes/component-resource";
import { after } from "../kubernetes/controller-mode";
import type { ObjectScope } from "../kubernetes/custom-resource";
import { publishAfter } from "../kubernetes/public-outputs";
import { namespaceInput, policyOverride, validateNow } from "../kubernetes/validation";
import { bind } from "./bind";
import type { ObjectBucketClaimArgs } from "./claim-args";
import { adopt, declareClaim } from "./claim-object";
import { validateOptions } from "./claim-options";
import { resolveConnection } from "./connection";
import { controlledClaim } from "./controller-mode";
import type { ClaimOutputs, DeclaredClaim } from "./declared-claim";
import { createScope } from "./installation";
import { provision } from "./provision";

/**
 * An ObjectBucketClaim (objectbucket.io/v1alpha1) with its bucket, account, ObjectBucket, Secret and ConfigMap.
 * Changing the class, `bucketName`, name or namespace replaces all of them, and the reclaim policy applies to the
 * old bucket.
 *
 * A workload that depends on the claim is created after it is bound and deleted before its keys are revoked.
 *
 * @example
 * ```ts
 * const photos = new cosi.objectbucket.ObjectBucketClaim("photos", {
 *   namespace: "shop", storageClass: gold, generateBucketName: "photos",
 * });
 * ```
 */
export class ObjectBucketClaim extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:objectbucket:ObjectBucketClaim";

  /** Namespace of the claim, its Secret and its ConfigMap. */
  readonly namespace: pulumi.Output<string>;
  /** Name of the object. */
  readonly claimName: pulumi.Output<string>;
  /** Name of the bucket in the backend. */
  readonly bucketName: pulumi.Output<string>;
  /** Host name of the store, without scheme and port. */
  readonly bucketHost: pulumi.Output<string>;
  /** Port of the store's endpoint. */
  readonly bucketPort: pulumi.Output<number>;
  /** True if the endpoint uses TLS. */
  readonly ssl: pulumi.Output<boolean>;
  /** Empty if unknown. */
  readonly region: pulumi.Output<string>;
  /** Scheme, host and port as one URL. */
  readonly endpointUrl: pulumi.Output<string>;
  /** Name of the Secret with the credentials. */
  readonly secretName: pulumi.Output<string>;
  /** Name of the ConfigMap with the connection details. */
  readonly configMapName: pulumi.Output<string>;
  /** Name of the ObjectBucket. */
  readonly objectBucketName: pulumi.Output<string>;
  /** `Bound`. */
  readonly phase: pulumi.Output<string>;
  /** Changes with the credentials. Use it as a pod template annotation to roll out pods on rotation. */
  readonly checksum: pulumi.Output<string | null>;
  /** Secret. */
  readonly accessKeyId: pulumi.Output<string>;
  /** Secret. */
  readonly secretAccessKey: pulumi.Output<string>;
  /** @internal */
  readonly bucket: ClaimOutputs["bucket"];
  /**
   * The defaults of an `AppBucketAccess` for this claim. It is a function so that a stack that exports the claim does not
   * export its kubeconfig.
   *
   * @internal
   */
  readonly place: () => { logicalName: string; namespace: pulumi.Output<string>; cluster: Cluster };
  /** @internal */
  readonly classParameters: ClaimOutputs["classParameters"];

  constructor(name: string, args: ObjectBucketClaimArgs, opts?: pulumi.ComponentResourceOptions) {
    super(ObjectBucketClaim.__pulumiType, name, opts);
    args = guardedArguments(this, args, { bucketName: { none: "" }, reclaimPolicy: decidingText });
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: [
        "additionalConfig",
        "protectData",
        "reclaimPolicy",
        "revokeNotFound",
        "rotation",
        "settings",
      ],
      inheritedMode: () => args.storageClass?.mode,
    });
    this.namespace = namespaceInput(scope, "namespace", args.namespace);
    const declare = scope.installation.mode === "controller" ? controlledClaim : directClaim;
    const { last, written = [], connection, names, ...outputs } = declare(scope, args, this.namespace);
    this.bucket = outputs.bucket;
    this.place = () => ({ logicalName: name, namespace: this.namespace, cluster: scope.cluster });
    this.classParameters = outputs.classParameters;

    const publish = publishAfter(scope, [...written, ...last]);
    this.claimName = publish(outputs.claimName);
    const ready = <T>(value: pulumi.Output<T>): pulumi.Output<T> => publish(after(last, value));
    this.bucketName = ready(connection.apply(({ bucketName }) => bucketName));
    this.bucketHost = ready(connection.apply(({ endpoint }) => endpoint.host));
    this.bucketPort = ready(connection.apply(({ endpoint }) => endpoint.port));
    this.ssl = ready(connection.apply(({ endpoint }) => endpoint.ssl));
    this.region = ready(connection.apply(({ region }) => region));
    this.endpointUrl = ready(connection.apply(({ endpoint }) => endpoint.url));
    this.secretName = ready(names.secretName);
    this.configMapName = ready(names.configMapName);
    this.objectBucketName = ready(names.objectBucketName);
    this.phase = publish(outputs.phase);
    this.checksum = ready(outputs.checksum);
    this.accessKeyId = pulumi.secret(ready(outputs.accessKeyId));
    this.secretAccessKey = pulumi.secret(ready(outputs.secretAccessKey));
    this.registerOutputs({
      bucketName: this.bucketName,
      secretName: this.secretName,
      configMapName: this.configMapName,
      objectBucketName: this.objectBucketName,
    });
  }
}

function directClaim(
  scope: ObjectScope,
  args: ObjectBucketClaimArgs,
  namespace: pulumi.Output<string>,
): ClaimOutputs {
  const options = validateNow(scope, () => validateOptions(args));
  const claim = declareClaim(scope, args, namespace, options);
  const id = claim.id.apply(readClaimId);
  const copy = unknownIfNull(claim.storageClass);
  const isExisting =
    options.adopt ||
    pulumi
      .all([pulumi.unsecret(copy), claim.takesBucket])
      .apply(([{ parameters }, takesBucket]) => takesBucket || brownfieldBucketOf(parameters) !== undefined);
  const declared: DeclaredClaim = {
    claim,
    id,
    reference: {
      namespace,
      name: claim.name,
      uid: id.apply(({ uid }) => uid),
      currentUid: options.adopt ? undefined : claim.currentUid,
    },
    copy,
    policy: policyOverride(scope, "reclaimPolicy", args.reclaimPolicy, isExisting),
    options,
  };
  const adopted = options.adopt ? adopt(scope, declared) : undefined;
  const granted = provision(scope, args, declared, adopted);
  const connection = resolveConnection(scope, args, declared, granted, adopted);
  const { bound, written, checksum } = bind(scope, args, declared, { granted, connection, adopted });
  return {
    ...granted,
    classParameters: () =>
      pulumi.unsecret(args.storageClass?.parameters ?? copy.apply(({ parameters }) => parameters)),
    checksum,
    last: [bound],
    written,
    claimName: claim.name,
    phase: bound.phase,
    connection,
    names: claim,
  };
}
