import type * as pulumi from "@pulumi/pulumi";
import { isRecord } from "../../provider/util/values";
import {
  describeValue,
  validNamespace,
  validObjectName,
  ProblemError,
  validateInput,
} from "../kubernetes/validation";
import type { Scope } from "./installation";

/** An existing Secret. */
export interface SecretReferenceArgs {
  /** Name of the Secret. */
  name: pulumi.Input<string>;
  /** Namespace of the Secret. */
  namespace: pulumi.Input<string>;
}

/** A Secret by its name. Each part is judged, and becomes known, by itself. */
export interface NamedSecret {
  readonly namespace: pulumi.Output<string>;
  readonly name: pulumi.Output<string>;
}

/** True for a reference that is given. @throws ProblemError for what is none. */
export function isSecretGiven(value: unknown): boolean {
  if (value === undefined || value === null) return false;
  if (isRecord(value) && !(value instanceof Promise)) return true;
  const found = value instanceof Promise ? "is a promise" : describeValue(value);
  throw new ProblemError(`secretRef ${found}: give { name, namespace }, whose values may be outputs`);
}

/** K02-057: both parts are required. */
export function secretNamed(scope: Scope, { name, namespace }: SecretReferenceArgs): NamedSecret {
  return {
    namespace: validateInput<unknown, string>(scope, namespace, (value) =>
      validNamespace("secretRef.namespace", value),
    ),
    name: validateInput<unknown, string>(scope, name, (value) => validObjectName("secretRef.name", value)),
  };
}
