import { ownerQuotaProblem } from "../../provider/models/objectbucket/additional-config";
import {
  objectStoreProblem,
  operatorProvisionerProblem,
  provisionerProblem,
  reclaimPolicies,
  type ReclaimPolicy,
} from "../../provider/models/objectbucket/class-parameters";
import { readList } from "../../provider/util/values";
import { invalidValue, oneOf, ProblemError, validParameterMap } from "../kubernetes/validation";

/** OBC-030, OBC-032: the policy is `Retain` or `Delete`, and `Retain` by default. */
export function validReclaimPolicy(value: unknown): ReclaimPolicy {
  return oneOf("reclaimPolicy", value ?? "Retain", reclaimPolicies);
}

/** OBC-033, OBC-034, OBC-119. Size limits depend on the driver and are checked before the call. */
export function validClassParameters(value: unknown): Record<string, string> {
  const parameters = validParameterMap("parameters", value, { largeFields: true });
  const store = objectStoreProblem(parameters);
  if (store !== undefined) throw new ProblemError(store);
  const quota = ownerQuotaProblem(parameters);
  if (quota !== undefined) throw new ProblemError(`parameters ${quota}`);
  return parameters;
}

/** OBC-079: names of keys. An empty list allows none. */
export function validAllowedConfig(value: unknown): string[] {
  const entries = readList(value);
  const names = entries.filter((entry) => typeof entry === "string").filter((entry) => entry !== "");
  if (Array.isArray(value) && names.length === entries.length) return names;
  throw invalidValue("allowedAdditionalConfig", value, 'a list of keys, such as ["maxSize", "bucketPolicy"]');
}

/** OBC-035, OBC-036: direct mode rejects an operator's provisioner, because both would serve the same claim. */
export function validProvisioner(value: unknown, allowOperator: boolean): string {
  if (typeof value !== "string" || value === "") {
    throw invalidValue("provisioner", value, 'a name such as "cosi.objectbucket.io/store"');
  }
  const problem =
    provisionerProblem(value) ?? (allowOperator ? undefined : operatorProvisionerProblem(value));
  if (problem !== undefined) throw new ProblemError(`provisioner ${problem}`);
  return value;
}
