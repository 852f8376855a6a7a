import * as pulumi from "@pulumi/pulumi";
import type { AuthenticationType } from "../../provider/contracts/contract";
import type { KubernetesKind } from "../../provider/kubernetes/object";
import type { DeletionPolicy } from "../../provider/resources/bucket/state";
import { declareClassPolicy } from "../kubernetes/class-policy";
import { rejectInMode } from "../kubernetes/controller-mode";
import {
  guardedResource,
  guardName,
  stableName,
  type GuardArgs,
  type MetadataArgs,
  type ObjectScope,
} from "../kubernetes/custom-resource";
import { unlessEmpty } from "../kubernetes/transformed-metadata";
import {
  normalised,
  ProblemError,
  quoted,
  requireValue,
  validateInput,
  validateNow,
  type Normalised,
} from "../kubernetes/validation";
import { resolveDriverName, validDriverName, type ClassDriverArgs } from "./class-driver";
import { warnOfInvalidParameters } from "./class-warning";

const deletionPolicies = ["Retain", "Delete"] as const;
const authenticationTypes = ["Key", "IAM"] as const;

interface ClassArgs extends Partial<ClassDriverArgs>, MetadataArgs {
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

interface ClassKind {
  readonly kind: KubernetesKind;
  readonly resourceType: string;
}

/** The fields of a class that the program declares or looks up. */
export interface ClassValues {
  readonly className: pulumi.Output<string>;
  readonly driverName: pulumi.Output<string>;
  /** `undefined` for a class without parameters. */
  readonly parameters: pulumi.Output<Record<string, string> | undefined>;
}

export interface BucketClassValues extends ClassValues {
  readonly deletionPolicy: pulumi.Output<string>;
}

export interface AccessClassValues extends ClassValues {
  readonly authenticationType: pulumi.Output<AuthenticationType>;
}

/** Declares a BucketClass or DeploymentClass. */
export function writeBucketClass(
  scope: ObjectScope,
  args: ClassArgs & { deletionPolicy?: pulumi.Input<string> },
  kind: ClassKind,
): ClassValues & { readonly deletionPolicy: pulumi.Output<DeletionPolicy> } {
  const common = commonClassFields(scope, args, kind);
  warnOfInvalidParameters(scope, args, "create");
  const policy = validateInput<string, DeletionPolicy>(
    scope,
    args.deletionPolicy ?? "Retain",
    deletionPolicy,
  );
  const warnings = policy.apply((): string[] => []);
  const changeWarning = policy.apply((value) => ({
    field: "deletionPolicy",
    value,
    text:
      `the policy ${value} applies only to new claims. For an existing one, set spec.deletionPolicy on its Bucket, ` +
      "then run `pulumi refresh` in its stack.",
  }));
  const notices = { warnings, ...(scope.installation.mode === "controller" && { changeWarning }) };
  const className = writeClass(scope, args, kind, common, { deletionPolicy: policy }, notices);
  declareClassPolicy(scope, kind.kind, className, policy);
  return { ...common, className, deletionPolicy: policy };
}

/** Declares a BucketAccessClass or DeploymentAccessClass. */
export function writeAccessClass(
  scope: ObjectScope,
  args: ClassArgs & { authenticationType: pulumi.Input<string> },
  kind: ClassKind,
): AccessClassValues {
  const common = commonClassFields(scope, args, kind);
  warnOfInvalidParameters(scope, args, "grant");
  const checked = validateInput(scope, args.authenticationType, (text: string) =>
    authenticationType(requireValue("authenticationType", text)),
  );
  const type = checked.apply(({ value }) => value);
  const warnings = checked.apply((known) => known.warnings);
  const className = writeClass(scope, args, kind, common, { authenticationType: type }, { warnings });
  return { ...common, className, authenticationType: type };
}

function commonClassFields(
  scope: ObjectScope,
  args: ClassArgs,
  { resourceType }: ClassKind,
): Omit<ClassValues, "className"> {
  const parameters = pulumi.output(args.parameters);
  if (scope.installation.mode === "direct") {
    const driver = validateNow(scope, () => requireValue("driver", args.driver));
    return { driverName: resolveDriverName(scope, { ...args, driver }, resourceType), parameters };
  }
  validateNow(scope, () => {
    rejectInMode("controller", args, ["driver"]);
  });
  const driverName = validateInput<string | undefined, string>(scope, args.driverName, (name) =>
    validDriverName(requireValue("driverName", name)),
  );
  return { driverName, parameters };
}

/** Declares the class object and returns its name. */
function writeClass(
  scope: ObjectScope,
  args: ClassArgs,
  { kind }: ClassKind,
  { driverName, parameters }: Omit<ClassValues, "className">,
  fields: Record<string, pulumi.Input<unknown>>,
  notices: Pick<GuardArgs, "warnings" | "changeWarning">,
): pulumi.Output<string> {
  const guard = guardName(scope, kind, { ...notices, remembered: { driverName } });
  // A plain map stays plain, so that one secret or unknown value does not hide the others.
  const isPending = pulumi.Output.isInstance(args.parameters) || args.parameters instanceof Promise;
  const written = isPending ? parameters.apply(unlessEmpty) : unlessEmpty(args.parameters);
  guardedResource(scope, guard, {
    fields: { driverName: guard.remembered["driverName"], ...fields, parameters: written },
  });
  return stableName(guard, args);
}

/** OS1-008, DEP-091: the policy is case-sensitive, because controllers compare it exactly. */
export function deletionPolicy(text: string): (typeof deletionPolicies)[number] {
  const policy = deletionPolicies.find((known) => known === text);
  if (policy !== undefined) return policy;
  throw new ProblemError(
    `deletionPolicy is ${JSON.stringify(text)}. Use one of ${quoted(deletionPolicies)}.`,
  );
}

/** OS1-013, DEP-005: case-insensitive, because some drivers' examples use `KEY` or `key`. */
export function authenticationType(text: string): Normalised<(typeof authenticationTypes)[number]> {
  const type = authenticationTypes.find((known) => known.toLowerCase() === text.toLowerCase());
  if (type === undefined) {
    throw new ProblemError(
      `authenticationType is ${JSON.stringify(text)}. Use one of ${quoted(authenticationTypes)}.`,
    );
  }
  return normalised("authenticationType", text, type);
}
