import * as pulumi from "@pulumi/pulumi";
import type { AccessObjects } from "../../provider/lifecycle/model";
import type { ClaimedApi } from "../../provider/models/claimed/claimed-api";
import type { DeepInput } from "../../provider/pulumi/resource";
import { Secret } from "../../provider/resources/kubernetes/secret-resource";
import { select } from "../../provider/util/select";
import {
  asInput,
  customResource,
  guardName,
  modelInputs,
  uidOf,
  type ObjectScope,
} from "../kubernetes/custom-resource";
import { ignoreChangesFor, sameNames } from "../kubernetes/ignored-changes";
import { replaceableKey, retainedOnlyWithComponent } from "../kubernetes/replaceable";
import { ProblemError } from "../kubernetes/validation";
import { dataInputs, type SecretContent, type SecretKeysArgs } from "../secrets/secret-content";
import type { ClaimBucket } from "./bucket-object";
import type { RestartArgs } from "./restart-args";

/** The model-specific fields of {@link AccessObjects}. */
type ModelObjects = {
  readonly [Key in "bucketInfoName" | "secretProtocols" | "serviceAccountName"]: DeepInput<
    AccessObjects[Key]
  >;
};

export interface AccessParts<Account extends pulumi.CustomResource> {
  readonly api: ClaimedApi;
  readonly namespace: pulumi.Output<string>;
  readonly args: SecretKeysArgs &
    RestartArgs & {
      readonly secretLabels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    };
  readonly claim: pulumi.Resource & { readonly namespace: pulumi.Output<string> };
  readonly bucket: ClaimBucket<unknown>;
  readonly accessClass: pulumi.Resource;
  readonly credentialsSecretName: pulumi.Output<string>;
  readonly spec: Record<string, pulumi.Input<unknown>>;
  /** Values outside `spec` that replace the access when they change. */
  readonly identity: Record<string, pulumi.Input<unknown>>;
  readonly warnings: pulumi.Output<string[]>;
  /** Name of the driver whose COSI sidecar must not run. @default no check */
  readonly conflictingSidecar?: pulumi.Output<string>;
  readonly objects?: ModelObjects;
  /** The buckets and rights of the account, for the checks before a replacement revokes the old key. */
  readonly programGrant?: pulumi.Inputs;
  /** Declares the account resource. */
  readonly grant: (
    objects: pulumi.Input<AccessObjects>,
    uid: pulumi.Output<string>,
    opts: pulumi.CustomResourceOptions,
  ) => Account;
  readonly content: (account: Account, uid: pulumi.Output<string>) => SecretContent;
}

export interface WrittenAccess<Account> {
  readonly account: Account;
  /** The resource that workloads must wait for. */
  readonly last: pulumi.Resource;
  readonly secretName: pulumi.Output<string>;
  readonly checksum: pulumi.Output<string | null>;
}

/** Declares the access object, its account and its Secret. */
export function writeAccess<Account extends pulumi.CustomResource>(
  scope: ObjectScope,
  parts: AccessParts<Account>,
): WrittenAccess<Account> {
  const { api, namespace, args, claim, accessClass, credentialsSecretName, spec, conflictingSidecar } = parts;
  const { component, logicalName, installation } = scope;
  const { access: kind } = api.kinds;
  const guard = guardName(scope, kind, {
    namespace,
    warnings: parts.warnings,
    conflictingSidecar,
    ...select(parts, ["programGrant"]),
  });
  const { name } = guard;
  const object = customResource(scope, guard, {
    namespace: parts.bucket.boundNamespace,
    fields: { spec },
    immutable: { ...spec, ...parts.identity },
    dependsOn: [claim, accessClass],
    transformations: [retainedOnlyWithComponent],
  });
  const uid = uidOf(object);
  const { conflictingDeployment } = installation;
  const objects = asInput<AccessObjects>({
    ...modelInputs(scope),
    access: { namespace, name, uid },
    bucket: parts.bucket.object,
    claim: { namespace: claim.namespace, name: parts.bucket.claimName },
    secretName: credentialsSecretName,
    staticBucket: parts.bucket.isStatic,
    ...(conflictingDeployment === undefined ? {} : { conflictingDeployment }),
    ...parts.objects,
  });
  const account = parts.grant(objects, uid, {
    parent: component,
    dependsOn: [object],
    transformations: [replaceableKey],
    ...ignoreChangesFor(scope, sameNames("endpoint", "region", "revokeNotFound", "rotation")),
  });
  const content = parts.content(account, uid);
  const secret = new Secret(
    logicalName,
    {
      kubernetes: installation.target,
      namespace,
      name: credentialsSecretName,
      owner: { apiVersion: kind.apiVersion, kind: kind.kind, name, uid },
      ...dataInputs(content),
      annotations: args.secretAnnotations,
      labels: args.secretLabels,
      restartWorkloads: args.restartWorkloads,
      finalizer: api.finalizers.secret,
      model: installation.model,
      stack: installation.owner,
    },
    {
      parent: component,
      dependsOn: [account],
      transformations: [retainedOnlyWithComponent],
      ...ignoreChangesFor(scope, { secretLabels: ["labels"], secretAnnotations: ["annotations"] }),
    },
  );
  return {
    account,
    last: secret,
    // Workloads that use these outputs wait until the Secret is written.
    secretName: secret.id.apply(() => secret.name),
    checksum: pulumi.all([content.checksum, secret.id]).apply(([checksum]) => checksum),
  };
}

/**
 * OS1-026: the access and its claim must be in the same namespace.
 *
 * @param term The model's term for a claim.
 */
export function requireSameNamespace(namespace: string, claimNamespace: string, term: string): void {
  if (namespace === claimNamespace) return;
  throw new ProblemError(
    `namespace is ${JSON.stringify(namespace)}, but the ${term} is in ${JSON.stringify(claimNamespace)}. Use the same namespace.`,
  );
}
