import * as pulumi from "@pulumi/pulumi";
import { bucketClaimKind } from "../../provider/models/objectstorage-v1alpha1/kinds";
import { derive } from "../../provider/pulumi/derive";
import { secretOptionNames } from "../../provider/resources/bucket-access/credentials/secret-data";
import { classDigest } from "../../provider/resources/controller/class-digest";
import { ControlledBucketAccess, ControlledBucketClaim } from "../../provider/resources/controller/resources";
import { NameGuard } from "../../provider/resources/kubernetes/name-guard";
import { Secret } from "../../provider/resources/kubernetes/secret-resource";
import { select } from "../../provider/util/select";
import { restartInput } from "../claimed/restart-args";
import {
  after,
  controlledInputs,
  controlledOptions,
  requireControllerArguments,
  workloadName,
  workloadObject,
} from "../kubernetes/controller-mode";
import type { ObjectScope } from "../kubernetes/custom-resource";
import { ignoreChangesFor } from "../kubernetes/ignored-changes";
import { rotatableAfterMove } from "../kubernetes/moved-access";
import { direct } from "../kubernetes/public-outputs";
import { replaceableKey } from "../kubernetes/replaceable";
import { objectNameInput, ProblemError, validateInput, validateNow } from "../kubernetes/validation";
import { customEntries, dataInputs, s3Connection, withClientVariables } from "../secrets/secret-content";
import {
  bucketNameOf,
  claimedBucketName,
  givenBucketName,
  recordedBucketName,
} from "../secrets/store-bucket-name";
import type { AccessOutputs, BucketAccessOptions } from "./bucket-access";
import type { BucketClaim, BucketClaimArgs } from "./bucket-claim";
import { possibleProtocols } from "./protocols";
import { accessCustomizer, secretData } from "./secret-data";

/** @internal */
export function controlledClaim(
  scope: ObjectScope,
  args: BucketClaimArgs,
  { namespace, protocols }: Pick<BucketClaim, "namespace" | "protocols">,
): ControlledBucketClaim {
  validateNow(scope, () => {
    requireControllerArguments(args, [
      "bucketClass",
      "bucketClassName",
      "existingBucket",
      "existingBucketName",
      "protocols",
      "protectData",
      "repairStatus",
    ]);
  });
  const existing = direct(args.existingBucket?.bucketName ?? args.existingBucketName);
  const source =
    existing === undefined
      ? {
          bucketClassName:
            args.bucketClass?.className ?? objectNameInput(scope, "bucketClassName", args.bucketClassName),
        }
      : { existingBucketName: objectNameInput(scope, "existingBucketName", existing) };
  return new ControlledBucketClaim(
    scope.logicalName,
    {
      ...controlledInputs(scope, args, namespace),
      spec: { ...source, protocols },
      protectData: args.protectData,
      repairStatus: args.repairStatus,
    },
    controlledOptions(scope, NameGuard.__pulumiType, args.bucketClass ?? args.existingBucket),
  );
}

/** Each of these needs a Secret of our own, because the controller's Secret is never edited. */
const secretArguments = [
  "secretName",
  "rotation",
  "extraKeys",
  "bucketInfoName",
  "storeBucketName",
  "endpoint",
  "region",
  "secretLabels",
  "secretAnnotations",
  ...secretOptionNames,
] as const;

/** @internal */
export function controlledAccess(
  scope: ObjectScope,
  args: BucketAccessOptions,
  claim: ControlledBucketClaim,
  protocol: pulumi.Output<string | undefined>,
): AccessOutputs {
  const { namespace, bucketClaim, bucketAccessClass, rotation } = args;
  validateNow(scope, () => {
    requireControllerArguments(args, [
      "bucketClaim",
      "bucketAccessClass",
      "bucketAccessClassName",
      "credentialsSecretName",
      "protocol",
      "serviceAccountName",
      "restartWorkloads",
      ...secretArguments,
    ]);
    if (args.adopt === true && rotation !== undefined) {
      throw new ProblemError(
        "rotation cannot be combined with adopt, which never revokes the account. Add a second access instead.",
      );
    }
  });
  const protocols = validateInput<string[], string[]>(
    scope,
    possibleProtocols(protocol, bucketClaim.protocols),
    (known) => {
      // IAM authentication needs a ServiceAccount, and no keys.
      if (args.serviceAccountName !== undefined || known.some((name) => name !== "GCP")) return known;
      throw new ProblemError(
        'The protocol is "GCP", but the COSI sidecar writes only S3 and Azure keys to the Secret. Use one of these ' +
          "protocols, a class with authenticationType IAM, or direct mode.",
        "UnsupportedInMode",
      );
    },
  );
  const customize = accessCustomizer(scope, args, { protocols });
  const credentialsSecretName = objectNameInput(scope, "credentialsSecretName", args.credentialsSecretName);
  const workloadSecretName = secretArguments.some((name) => args[name] !== undefined)
    ? objectNameInput(scope, "secretName", args.secretName ?? workloadName(credentialsSecretName))
    : undefined;
  const access = new ControlledBucketAccess(
    scope.logicalName,
    {
      ...controlledInputs(scope, args, namespace),
      claimUid: claim.id,
      repairStatus: claim.repairStatusInput,
      spec: {
        bucketClaimName: claim.name,
        bucketAccessClassName:
          bucketAccessClass?.className ??
          objectNameInput(scope, "bucketAccessClassName", args.bucketAccessClassName),
        credentialsSecretName,
        // The access is not created if the validation fails.
        protocol: protocols.apply(() => protocol),
        serviceAccountName: args.serviceAccountName,
      },
      rotation,
      declaredClass:
        bucketAccessClass &&
        pulumi.unsecret(
          pulumi.output(select(bucketAccessClass, ["authenticationType", "parameters"])).apply(classDigest),
        ),
      workloadSecretName,
      ...restartInput(args),
    },
    {
      ...controlledOptions(scope, NameGuard.__pulumiType, bucketAccessClass),
      transformations: [
        replaceableKey,
        ...(workloadSecretName === undefined ? [] : [rotatableAfterMove(claim)]),
      ],
    },
  );
  const { credentials, authenticationType } = access;
  const endpoint = pulumi
    .all([args.endpointOverride, access.endpoint, args.endpoint])
    .apply(([override, granted, fallback]) => override ?? granted ?? fallback ?? null);
  const region = pulumi
    .all([pulumi.unsecret(credentials.region), args.region])
    .apply(([granted, fallback]) => granted ?? fallback ?? null);
  const { accessKeyId, accessSecretKey, accessToken } = credentials;
  const fields = {
    accessKeyId,
    accessSecretKey,
    accessToken,
    endpoint,
    region,
    expiry: pulumi.unsecret(credentials.expiry),
  };
  const all = derive([{ ...fields, protocol: credentials.protocol }, credentials], ([known, { extra }]) => ({
    ...known,
    ...(extra && { extra }),
  }));
  const account = { ...fields, credentials: all, accountId: access.accountId, grantedAt: access.grantedAt };
  if (workloadSecretName === undefined)
    return { account, last: access, secretName: access.secretName, checksum: access.checksum };

  const { bucketName, bucketId } = claim;
  const storeName =
    givenBucketName(scope, args) ??
    (args.bucketInfoName === "id"
      ? bucketNameOf({ bucketId, requestedName: bucketName })
      : recordedBucketName(access, claimedBucketName(claim)));
  const granted = {
    accessUid: access.id,
    // The Secret of v1alpha2 has the name in the store, which its driver may have chosen.
    bucketName: args.bucketInfoName === undefined ? recordedBucketName(access, bucketName) : bucketName,
    bucketId,
    authenticationType,
    credentials: all,
  };
  const content = customize({
    data: secretData(scope, args, granted, storeName),
    checksum: access.checksum,
    connection: () => s3Connection(storeName, all),
  });
  const secret = new Secret(
    scope.logicalName,
    {
      ...workloadObject(scope, bucketClaimKind, claim, namespace),
      name: workloadSecretName,
      ...dataInputs(withClientVariables({ ...content, customEntries: customEntries(args) })),
      labels: args.secretLabels,
      annotations: args.secretAnnotations,
      restartWorkloads: args.restartWorkloads,
      moves: true,
    },
    {
      parent: scope.component,
      ...ignoreChangesFor(scope, { secretLabels: ["labels"], secretAnnotations: ["annotations"] }),
    },
  );
  return {
    account,
    last: secret,
    secretName: after([secret], secret.name),
    checksum: after([secret], content.checksum),
  };
}
