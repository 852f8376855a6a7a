import type * as pulumi from "@pulumi/pulumi";
import { group, objectBucketClaimKind } from "../../provider/models/objectbucket/kinds";
import { ComponentResource } from "../kubernetes/component-resource";
import type { MetadataArgs } from "../kubernetes/custom-resource";
import type { ClusterArgs } from "../kubernetes/installation";
import { namespaceInput, requireArgs } from "../kubernetes/validation";
import { createScope } from "./installation";
import { writeRole, type SubjectArgs } from "./role";

/** Arguments of a {@link ClaimUserRole}. */
export interface ClaimUserRoleArgs extends MetadataArgs, ClusterArgs {
  /** Namespace of the claims. It must exist. */
  namespace: pulumi.Input<string>;
  /** Users, groups and service accounts; at least one. */
  subjects: SubjectArgs[];
}

/**
 * A Role and RoleBinding that let users manage ObjectBucketClaims in one namespace. They grant no access to
 * ObjectBuckets or Secrets. To let users read a class, add them to the `viewers` of its StorageClass.
 *
 * @example
 * ```ts
 * new cosi.objectbucket.ClaimUserRole("shop-users", {
 *   namespace: "shop", subjects: [{ kind: "Group", name: "shop" }],
 * });
 * ```
 */
export class ClaimUserRole extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:objectbucket:ClaimUserRole";

  /** Name of the Role and of the RoleBinding. */
  readonly roleName: pulumi.Output<string>;
  /** Namespace of the Role. */
  readonly namespace: pulumi.Output<string>;

  constructor(name: string, args: ClaimUserRoleArgs, opts?: pulumi.ComponentResourceOptions) {
    super(ClaimUserRole.__pulumiType, name, opts);
    const scope = createScope({ component: this, name, args, opts, ignorable: ["subjects"] });
    requireArgs(scope, args, "namespace", "subjects");
    this.namespace = namespaceInput(scope, "namespace", args.namespace);
    this.roleName = writeRole(scope, {
      logicalName: name,
      name: scope.objectName,
      namespace: this.namespace,
      rules: [
        {
          apiGroups: [group],
          resources: [objectBucketClaimKind.plural],
          verbs: ["create", "delete", "get", "list", "patch", "update", "watch"],
        },
      ],
      subjectsArgument: "subjects",
      subjects: args.subjects,
    });
    this.registerOutputs({ roleName: this.roleName, namespace: this.namespace });
  }
}
