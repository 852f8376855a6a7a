import type * as pulumi from "@pulumi/pulumi";
import type { KubernetesKind } from "../../provider/kubernetes/object";
import { isRecord } from "../../provider/util/values";
import { guardedResource, guardName, type ObjectScope } from "../kubernetes/custom-resource";
import {
  describeValue,
  invalidValue,
  oneOf,
  ProblemError,
  validateInput,
  validNamespace,
} from "../kubernetes/validation";

/** A user, group or service account that gets a role. */
export interface SubjectArgs {
  /** `User`, `Group` or `ServiceAccount`. */
  kind: pulumi.Input<string>;
  /** Name of the user, group or service account. */
  name: pulumi.Input<string>;
  /**
   * Namespace of a ServiceAccount.
   *
   * @default none, as for a User or a Group
   */
  namespace?: pulumi.Input<string>;
}

const rbacGroup = "rbac.authorization.k8s.io";
const apiVersion = `${rbacGroup}/v1`;

interface RoleKinds {
  readonly role: KubernetesKind;
  readonly binding: KubernetesKind;
}

const namespacedKinds: RoleKinds = {
  role: { apiVersion, kind: "Role", plural: "roles" },
  binding: { apiVersion, kind: "RoleBinding", plural: "rolebindings" },
};
const clusterKinds: RoleKinds = {
  role: { apiVersion, kind: "ClusterRole", plural: "clusterroles" },
  binding: { apiVersion, kind: "ClusterRoleBinding", plural: "clusterrolebindings" },
};

/** An RBAC policy rule. */
export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  /** @default all of them */
  readonly resourceNames?: readonly pulumi.Input<string>[];
  readonly verbs: readonly string[];
}

export interface RoleArgs {
  /** Pulumi resource name. */
  readonly logicalName: string;
  /** Name of both objects. */
  readonly name: pulumi.Input<string>;
  /** Omitted for a ClusterRole. @default none */
  readonly namespace?: pulumi.Input<string>;
  readonly rules: readonly Rule[];
  /** Argument name of `subjects`, for errors. */
  readonly subjectsArgument: string;
  readonly subjects: readonly SubjectArgs[];
}

/** Declares a role and its binding, and returns their shared name. */
export function writeRole(scope: ObjectScope, args: RoleArgs): pulumi.Output<string> {
  const { logicalName, name, namespace, rules, subjectsArgument } = args;
  const kinds = namespace === undefined ? clusterKinds : namespacedKinds;
  const subjects = validateInput<unknown, Subject[]>(scope, args.subjects, (given) =>
    validSubjects(subjectsArgument, given),
  );
  const roleScope = { ...scope, logicalName };
  const roleGuard = guardName(roleScope, kinds.role, { name, namespace, warnings: [] });
  const role = guardedResource(roleScope, roleGuard, { fields: { rules } });

  const bindingScope = { ...scope, logicalName: `${logicalName}-binding` };
  const bindingGuard = guardName(bindingScope, kinds.binding, { name, namespace, warnings: [] });
  const roleRef = { apiGroup: rbacGroup, kind: kinds.role.kind, name: roleGuard.name };
  guardedResource(bindingScope, bindingGuard, {
    fields: { subjects, roleRef },
    immutable: { roleRef },
    dependsOn: [role],
  });
  return roleGuard.name;
}

/** A subject with the API server's defaults applied. */
interface Subject {
  readonly kind: string;
  readonly name: string;
  readonly apiGroup?: string;
  readonly namespace?: string;
}

const subjectKinds = ["User", "Group", "ServiceAccount"] as const;

function validSubjects(argument: string, value: unknown): Subject[] {
  if (!Array.isArray(value) || value.length === 0) {
    throw invalidValue(argument, value, "a list of at least one subject");
  }
  return value.map((subject: unknown, index) => validSubject(`${argument}[${index}]`, subject));
}

function validSubject(argument: string, subject: unknown): Subject {
  const { kind, name, namespace } = isRecord(subject) ? subject : {};
  const known = oneOf(`${argument}.kind`, kind, subjectKinds);
  if (typeof name !== "string" || name === "") {
    throw invalidValue(`${argument}.name`, name, `the name of a ${known}`);
  }
  if (known === "ServiceAccount") {
    return { kind: known, name, namespace: validNamespace(`${argument}.namespace`, namespace) };
  }
  if (namespace === undefined || namespace === null) return { kind: known, name, apiGroup: rbacGroup };
  throw new ProblemError(
    `${argument}.namespace ${describeValue(namespace)}, but a ${known} has no namespace. Remove it.`,
  );
}
