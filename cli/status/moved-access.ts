import { moveSteps } from "../../provider/models/objectstorage-v1alpha2/moved";
import type { StoredAccess } from "./stored-access";

/** Says how to replace a key from before the cluster's move to COSI v1alpha2. */
export function notesOfMove({ entry: { outputs }, secret }: StoredAccess): string[] {
  if (outputs["__movedTo"] === undefined) return [];
  const advice =
    outputs["adopted"] === true
      ? "declare an access with another name and Secret, without adopt. Move the workloads to its Secret, remove this access, and then delete its BucketAccess and its Secret with kubectl"
      : secret?.isControllers
        ? "set secretName, give the workloads the secretName output, and run `pulumi up`"
        : "run `pulumi up`";
  return [`The key is from before the move to v1alpha2 (${moveSteps}). To replace it, ${advice}.`];
}
