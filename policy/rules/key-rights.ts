import { resourceTypes } from "../../provider/models/descriptors";
import { describe, type InspectedResource } from "../resources/inspected-resource";
import { isGiven, presentPaths, read, textAt, valueAt, type Properties } from "../resources/properties";
import { resourcePolicy } from "../rule";

/** Settings of `cosi-key-rights`. */
export interface KeyRightsConfig {
  /**
   * Whether every access must be limited to a `prefix`.
   *
   * @default false
   */
  readonly requirePrefix: boolean;
  /**
   * Whether an access may delete objects. If not, it must be read-only or have `allowDelete: false`.
   *
   * @default true
   */
  readonly allowDelete: boolean;
  /**
   * Whether an access may have `allowRetention`, with which it can make objects undeletable for years.
   *
   * @default false
   */
  readonly allowRetention: boolean;
}

const defaults: KeyRightsConfig = { requirePrefix: false, allowDelete: true, allowRetention: false };

/** Limits the rights that accesses and their classes request from the S3 driver. */
export const keyRights = resourcePolicy<KeyRightsConfig>({
  name: "cosi-key-rights",
  description: "An access must not have more rights than the settings allow.",
  severity: "medium",
  remediationSteps:
    "Narrow the access or its class, change the rule's settings, or add the access to `except`.",
  defaults,
  settings: {
    requirePrefix: {
      type: "boolean",
      description: "Every access needs a prefix",
      default: defaults.requirePrefix,
    },
    allowDelete: {
      type: "boolean",
      description: "Accesses may delete objects",
      default: defaults.allowDelete,
    },
    allowRetention: {
      type: "boolean",
      description: "Accesses may set retention",
      default: defaults.allowRetention,
    },
  },
  validate: (resource, config) =>
    problemsOf(resource, config)?.map((problem) => `${describe(resource)}: ${problem}`),
});

function problemsOf(
  { type, fields, properties }: InspectedResource,
  config: KeyRightsConfig,
): string[] | undefined {
  const unlimited = (source: string) =>
    config.requirePrefix || !config.allowDelete
      ? [
          `the rights of its key are set ${source}, and count as unlimited. Use except once you have checked them.`,
        ]
      : [];
  if (resourceTypes.get(type)?.controlled?.secretName !== undefined)
    return unlimited("by a class in the cluster");
  const [path = fields.accessParameters?.[0]] = presentPaths(properties, fields.accessParameters);
  if (path === undefined) return undefined;
  // The parameters apply only once a rotation has replaced an existing key.
  const isAdopted =
    isGiven(properties, "existingAccount") && (valueAt(properties, "rotation.generation") ?? 0) === 0;
  return isAdopted ? unlimited("outside the program") : parameterProblems(properties, path, config);
}

/** An unknown value counts as the widest. */
function parameterProblems(properties: Properties, path: string, config: KeyRightsConfig): string[] {
  const isUnknown = (key: string) => read(properties, `${path}.${key}`).is === "unknown";
  const problem = (key: string, state: string, advice: string) =>
    `${path}.${key} is ${isUnknown(key) ? "not known yet" : state}, ${advice}`;
  const cannotDelete =
    valueAt(properties, `${path}.allowDelete`) === "false" ||
    (valueAt(properties, `${path}.accessMode`) === "ro" &&
      presentPaths(properties, ["additionalBuckets"]).length === 0);
  // By default, the rule must not reject programs whose parameters are all unknown. The update checks them.
  const setsRetention =
    isGiven(properties, `${path}.allowRetention`) &&
    valueAt(properties, `${path}.allowRetention`) !== "false";
  return [
    config.requirePrefix &&
      textAt(properties, `${path}.prefix`) === undefined &&
      problem("prefix", "not set", "but requirePrefix is true. Set a prefix."),
    !config.allowDelete &&
      !cannotDelete &&
      problem("allowDelete", 'not "false"', "so the key may delete objects. Set it to false."),
    !config.allowRetention &&
      setsRetention &&
      problem(
        "allowRetention",
        "set",
        "so the key may lock objects. Set allowRetention in the rule's settings, or remove it.",
      ),
  ].filter((text) => text !== false);
}
