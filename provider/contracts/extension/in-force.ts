import { isRecord } from "../../util/values";
import { settingFields } from "./fields";

/** A setting or parameter that stays in force after its resource is removed. */
export interface LastingSetting {
  /** A field of the extension service, or the key of a parameter. */
  readonly field: string;
  readonly path: string;
}

/** The parameters that keep deleting objects or granting access. */
const lastingParameters = ["bucketLifecycle", "bucketPolicy"];

/** The settings and parameters of a bucket that have an effect in the store. */
export function settingsInForce(settings: unknown, parameters: unknown): LastingSetting[] {
  const declared = isRecord(settings) ? settings : {};
  const values = { ...declared, ...(isRecord(declared["quota"]) && declared["quota"]) };
  const overridden = {
    bucketLifecycle: declared["lifecycleRules"],
    bucketPolicy: declared["policy"] ?? declared["publicRead"],
  };
  const sent = Object.entries(isRecord(parameters) ? parameters : {});
  return [
    // `emptyOnDelete` has no effect for a later resource.
    ...settingFields
      .filter((field) => field !== "emptyOnDelete" && hasEffect(field, Reflect.get(values, field)))
      .map((field) => ({ field, path: `settings.${field.startsWith("max") ? "quota." : ""}${field}` })),
    ...(declared["publicRead"] ? [{ field: "policy", path: "settings.publicRead" }] : []),
    ...sent
      .filter(([key, value]) => lastingParameters.includes(key) && value !== "")
      .filter(([key]) => Reflect.get(overridden, key) === undefined)
      .map(([field]) => ({ field, path: `parameters.${field}` })),
  ];
}

/** Says what stays in force in a released bucket, and how to remove it (DATA-013). */
export function describeRelease(lasting: readonly LastingSetting[]): { stays: string; remedy: string } {
  const has = (...fields: string[]) => lasting.some(({ field }) => fields.includes(field));
  const effects = [
    has("lifecycleRules", "bucketLifecycle") && [
      "its lifecycle rules keep deleting objects",
      "lifecycleRules: []",
    ],
    has("policy", "bucketPolicy") && ["its policy keeps applying, including any public access", 'policy: ""'],
  ].filter((effect) => effect !== false);
  const texts = [...effects.map(([text]) => text), ...(has("website") ? ["its website stays public"] : [])];
  const examples = effects.map(([, example]) => example).join(", ");
  const emptying = `settings: { ${examples} }`;
  return {
    stays: `keeps ${lasting.map(({ path }) => path).join(", ")}${texts.length > 0 ? `: ${texts.join(" and ")}` : ""}`,
    remedy:
      "To remove a setting, change it in the store, or declare the bucket with existingBucketId and " +
      (examples === "" || has("website")
        ? "the setting, then remove the setting from the program"
        : emptying),
  };
}

function hasEffect(field: string, value: unknown): boolean {
  if (typeof value !== "object" || value === null) return Boolean(value);
  return field === "objectLock" || Object.keys(value).length > 0;
}
