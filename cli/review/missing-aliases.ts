// The ownership annotation of a claim or access names its component, so the provider refuses the object to any other.
// A preview does not read the cluster, and passes.
import { typeName } from "../../provider/models/descriptors";
import { replacingChanges } from "./causes";
import { isControlled } from "./controller";
import type { Finding } from "./finding";
import type { PlannedStep } from "./preview";
import { declaredUrn, describeUrn, driverOf, isData } from "./resources";
import { readableText } from "./values";

/** Reports the controller-mode components that are renamed or moved without an alias, and keep their object's name. */
export function missingAliasFindings(steps: readonly PlannedStep[]): Finding[] {
  return [...Map.groupBy(steps.filter(lacksAlias), declaredUrn).values()].flatMap((children): Finding[] => {
    const step = children.find(isData) ?? children[0];
    if (step?.removed === undefined) return [];
    const former = declaredUrn(step.removed);
    const [namespace, name] = ["namespace", "name"].map((input) => readableText(step.before, input) ?? "");
    const object = `${typeName(step.type)}/${name}`;
    const changes = children.flatMap(replacingChanges).join(", ");
    const replacement = changes === "" ? "" : `; with the alias, it is replaced (${changes})`;
    return [
      {
        category: "workload-disrupted",
        resource: describeUrn(former),
        urn: former,
        driver: driverOf(step.before),
        object,
        what: `the update fails partway, because a new resource needs the name of its ${typeName(step.type)} ${namespace}/${name}`,
        why: `renamed or moved without an alias${replacement}`,
      },
    ];
  });
}

/** An alias keeps the component's first URN in `resource`, so a return to that name finds its own annotation. */
function lacksAlias(step: PlannedStep): boolean {
  const { removed, before, after } = step;
  if (removed === undefined || !isControlled(step) || before?.outputs["lost"] === true) return false;
  return before?.inputs["resource"] !== after?.inputs["resource"];
}
