import * as pulumi from "@pulumi/pulumi";
import { objectNameProblem } from "../../provider/kubernetes/names";
import { invalidValue } from "../kubernetes/validation";

/** Kubernetes requires the group of a CRD to be a domain name with a dot. */
export function requireGroup(moduleName: string, group: string, example: string): void {
  if (objectNameProblem(group) === undefined && group.includes(".")) return;
  throw new pulumi.RunError(
    invalidValue(`${moduleName}.install: group`, group, `a domain such as "${example}"`).message,
  );
}
