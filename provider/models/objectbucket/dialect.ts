import type { KubernetesClient } from "../../kubernetes/client";
import { keeps, schemaOfVersion } from "../../kubernetes/crd";
import { fieldAt } from "../../kubernetes/fields";
import { RefusedError } from "../../kubernetes/kubernetes-error";
import { customResourceDefinitionKind, describe } from "../../kubernetes/object";
import { group, objectBucketClaimKind, objectBucketKind } from "./kinds";
import { phaseIn, type Dialect } from "./status";

const version = "v1alpha1";

/** OBC-028, OBC-095: verifies that the installed CRDs accept the dialect's fields and phases. */
export async function requireDialect(client: KubernetesClient, dialect: Dialect): Promise<void> {
  if (dialect !== "seed") return;
  for (const { plural } of [objectBucketClaimKind, objectBucketKind]) {
    const name = `${plural}.${group}`;
    const definition = await client.get(customResourceDefinitionKind, { name });
    // If the CRD is missing, the write reports that.
    if (definition === undefined) continue;
    const schema = schemaOfVersion(definition, version);
    const what = describe(customResourceDefinitionKind, { name });
    const phases = phasesOf(schema);
    if (phases !== undefined && !phases.includes(phaseIn(dialect, "Bound"))) {
      throw new RefusedError(
        "UnusableCrd",
        `dialect "seed" writes lower-case phases, but ${what} allows only ${phases.join(", ")}. Use dialect "rook".`,
      );
    }
    if (plural === objectBucketKind.plural && !keeps(schema, ["spec", "connection", "endpoint"])) {
      throw new RefusedError(
        "UnusableCrd",
        `dialect "seed" writes spec.connection, but ${what} has no such field. Use dialect "rook".`,
      );
    }
  }
}

/** Returns `undefined` if the schema allows any phase. */
function phasesOf(schema: unknown): string[] | undefined {
  const values = fieldAt(schema, "properties", "status", "properties", "phase", "enum");
  return Array.isArray(values) ? values.filter((value) => typeof value === "string") : undefined;
}
