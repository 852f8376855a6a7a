/*
 * The SDK gives a resource an output for every input. If the provider does not return it, an update resolves it to
 * the input, but a preview leaves it unknown. A program that exports the resource would then never preview empty.
 */
import * as pulumi from "@pulumi/pulumi";
import { recordedKey } from "./internal-properties";
import { isAbsent, withValueOf } from "./sdk-workarounds";

/** Inputs that only `check` receives. No provider returns them. */
const checkOnly: ReadonlySet<string> = new Set([
  "bucketRecord",
  "nameIsSecret",
  "programGrant",
  "programPolicy",
  "workloadSecret",
]);

/** The outputs that {@link completePreviewOutputs} needs in addition to the resource's own. */
export function previewOutputs(): pulumi.Inputs {
  return pulumi.runtime.isDryRun() ? { [recordedKey]: undefined } : {};
}

/** Resolves the outputs that a preview omits as the update will, unless the provider may still compute them. */
export function completePreviewOutputs(resource: pulumi.Resource, inputs: pulumi.Inputs): void {
  if (!pulumi.runtime.isDryRun()) return;
  const recorded: unknown = Reflect.get(resource, recordedKey);
  // A preview returns the stored outputs of an unchanged resource, and the inputs of any other.
  const isUnchanged = async () => pulumi.Output.isInstance(recorded) && !(await isAbsent(recorded));
  for (const [key, input] of Object.entries<unknown>(inputs)) {
    const output: unknown = Reflect.get(resource, key);
    if (!pulumi.Output.isInstance(output)) continue;
    const takesInput = async () => (await isAbsent(output)) && (checkOnly.has(key) || isUnchanged());
    // Most outputs are never read.
    let completed: unknown;
    Object.defineProperty(resource, key, {
      get: () => (completed ??= withValueOf(output, input, takesInput())),
      set: (value: unknown) => void (completed = value),
    });
  }
}
