import * as pulumi from "@pulumi/pulumi";
import { AdoptedClaim } from "../../provider/models/objectbucket/adopted-claim";
import { Claim } from "../../provider/models/objectbucket/claim";
import { provisionerOfDriver } from "../../provider/models/objectbucket/class-parameters";
import { storageClassKind } from "../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../provider/models/objectbucket/names";
import { ControlledObjectBucketClaim } from "../../provider/resources/controller/resources";
import type { Driver } from "../../provider/resources/driver/driver";
import { select } from "../../provider/util/select";
import { namedClassPolicy } from "../kubernetes/class-policy";
import { optional, type ObjectScope } from "../kubernetes/custom-resource";
import { ignoreChangesFor, sameNames } from "../kubernetes/ignored-changes";
import { objectNameInput, validateInput } from "../kubernetes/validation";
import type { ObjectBucketClaimArgs } from "./claim-args";
import type { ClaimOptions } from "./claim-options";
import type { DeclaredClaim, ObjectNames } from "./declared-claim";
import { validProvisioner } from "./values";

function objectNames(
  scope: ObjectScope,
  args: ObjectBucketClaimArgs,
  namespace: pulumi.Output<string>,
  claimName: pulumi.Output<string>,
): ObjectNames {
  const named = (argument: "secretName" | "configMapName"): pulumi.Output<string> =>
    args[argument] === undefined ? claimName : objectNameInput(scope, argument, args[argument]);
  return {
    secretName: named("secretName"),
    configMapName: named("configMapName"),
    objectBucketName: pulumi
      .all([namespace, claimName])
      .apply(([claimNamespace, name]) =>
        objectBucketNameOf({ namespace: claimNamespace, name }, args.objectBucketNaming),
      ),
  };
}

/** Declares the claim object, which also stores the values of its class. */
export function declareClaim(
  scope: ObjectScope,
  args: ObjectBucketClaimArgs,
  namespace: pulumi.Output<string>,
  options: ClaimOptions,
): Claim {
  const { component, logicalName, resource, installation } = scope;
  const { storageClass } = args;
  const { driver } = options;
  const claimName = pulumi.output(scope.objectName);
  const names = objectNames(scope, args, namespace, claimName);
  const optionals: pulumi.Inputs = select(args, [
    "bucketName",
    "generateBucketName",
    "additionalConfig",
    "configChange",
    "protectData",
    "reclaimPolicy",
  ]);
  return new Claim(
    logicalName,
    {
      kubernetes: installation.target,
      owner: installation.owner,
      resource,
      namespace,
      name: claimName,
      ...(scope.hasDefaultName ? { isDefaultName: true } : {}),
      ...scope.metadata,
      ...optionals,
      ...(storageClass === undefined ? {} : { storageClass: storageClass.copy() }),
      ...(args.reclaimPolicy === undefined && { __classPolicy: optional(classPolicyOf(scope, args)) }),
      storageClassName:
        storageClass?.className ?? objectNameInput(scope, "storageClassName", args.storageClassName),
      provisioner: resolveProvisioner(scope, args, driver),
      driverName: driver.driverName,
      naming: args.naming ?? "prefixAndUid",
      preferBucketName: args.bothNames === "preferBucketName",
      brownfield: args.brownfield ?? false,
      allowedAdditionalConfig: [...options.allowedConfig],
      allowOperatorProvisioner: args.allowOperatorProvisioner ?? storageClass !== undefined,
      ...names,
      dialect: args.dialect ?? "rook",
      adopt: options.adopt,
      takesBucket: args.onExistingBucket === "adopt",
      warnings: options.warnings,
    },
    {
      parent: component,
      // See `rejectModeChange`.
      aliases: [{ type: ControlledObjectBucketClaim.__pulumiType }],
      ...ignoreChangesFor(scope, sameNames("additionalConfig", "annotations", "labels", "protectData")),
      dependsOn: [installation.crds, ...(storageClass === undefined ? [] : [storageClass])],
    },
  );
}

/** The present policy of the claim's class, if the program declares that class. */
export function classPolicyOf(
  scope: ObjectScope,
  { storageClass, storageClassName }: ObjectBucketClaimArgs,
): pulumi.Output<string | undefined> {
  return storageClass?.reclaimPolicy ?? namedClassPolicy(scope, storageClassKind, storageClassName);
}

/** The provisioner that the claim's class must have. */
function resolveProvisioner(
  scope: ObjectScope,
  { storageClass, provisioner }: ObjectBucketClaimArgs,
  driver: Driver,
): pulumi.Output<string> {
  if (storageClass !== undefined) return storageClass.provisioner;
  if (provisioner !== undefined) {
    return validateInput<unknown, string>(scope, provisioner, (value) => validProvisioner(value, true));
  }
  return driver.driverName.apply(provisionerOfDriver);
}

/** Reads the ObjectBucket, Secret and ConfigMap of an adopted claim. */
export function adopt(
  { component, logicalName, installation }: ObjectScope,
  { claim, reference }: DeclaredClaim,
): AdoptedClaim {
  return new AdoptedClaim(
    logicalName,
    {
      kubernetes: installation.target,
      claim: reference,
      objectBucketName: claim.objectBucketName,
      secretName: claim.secretName,
      configMapName: claim.configMapName,
    },
    { parent: component, dependsOn: [claim] },
  );
}
