import {
  anonymousGrants,
  publishingPaths,
  type AnonymousGrant,
} from "../../policy/resources/anonymous-access";
import type { AnonymousRight } from "../../policy/resources/bucket-policy";
import { parentPath, valueAt, type Properties } from "../../policy/resources/properties";
import type { Fields } from "../../provider/models/descriptor";
import { resourceTypes } from "../../provider/models/descriptors";
import { isRecord, sameValue } from "../../provider/util/values";
import { mayChange, type PlannedState, type PlannedStep } from "./preview";
import { appliesSettings, isData } from "./resources";
import { containsHidden, hiddenOrValue, isHidden, isUnknown, knownProperties } from "./values";

interface AnonymousAccess {
  readonly grants: readonly AnonymousGrant[];
  /** Fields that are secret or unknown. */
  readonly hidden: readonly string[];
}

export interface MoreAnonymousAccess {
  readonly what: string;
  readonly before: readonly AnonymousRight[];
}

/** Describes the anonymous rights that a step adds. Hidden values count as the worst case. */
export function moreAnonymousAccess(
  step: PlannedStep,
  steps: readonly PlannedStep[],
): MoreAnonymousAccess | undefined {
  const { type, op, before, after } = step;
  if (after === undefined || !(sendsCreate(step, steps) || appliesSettings(step))) return undefined;
  const isNew = op === "create" || before === undefined || isFailedCreate(before);
  const olds = isNew ? {} : effective(knownProperties(before));
  const news = sendsCreate(step, steps)
    ? effective(withParametersOfClaim(after, steps))
    : { settings: after.inputs["settings"] };
  const next = accessBy(type, news);
  // An unparsable old policy only counts as existing access if it is unchanged.
  const previous = accessBy(type, olds).grants.filter(({ field, isAmbiguous }) => {
    const [old, given] = [olds, news].map((properties) => valueAt(properties, field));
    return !isAmbiguous || sameValue(old, given);
  });
  const [oldRights, rights] = [rightsBy(previous), rightsBy(next.grants)];
  // These settings publish every object, and an earlier policy may have published only some.
  const publishing = publishingPaths(resourceTypes.get(type)?.fields ?? {});
  const publishes = (grants: readonly AnonymousGrant[]) =>
    grants.some(({ field }) => publishing.includes(field));
  const isMore =
    rights.some((right) => !oldRights.includes(right)) || (publishes(next.grants) && !publishes(previous));
  if (!isMore && next.hidden.length === 0) return undefined;
  const what = isMore
    ? `anyone can ${rights.join(" and ")} without credentials (${next.grants.map(describeGrant).join(", ")})`
    : `anyone may gain access without credentials (the preview does not show ${next.hidden.join(", ")})`;
  return { what, before: oldRights };
}

/** What anyone can do with a bucket, such as `read`, or `undefined` for nothing. */
export function anonymousRights(type: string, { inputs }: PlannedState): string | undefined {
  const { grants, hidden } = accessBy(type, effective(inputs));
  if (grants.length > 0) return rightsBy(grants).join(", ");
  return hidden.length > 0 ? "rights not shown" : undefined;
}

/** True if the step sends a create request with the new inputs. */
export function sendsCreate(step: PlannedStep, steps: readonly PlannedStep[]): boolean {
  const { type, op, before, after } = step;
  const isCreate = op === "create" || op === "replace";
  // An object that offers an existing bucket carries its own anonymous mode.
  if (!isData(step) && resourceTypes.get(type)?.fields?.anonymousMode !== undefined) return isCreate;
  const existing = after?.inputs["existingBucketId"] ?? undefined;
  // Nothing is sent for an existing bucket, but an unknown ID may turn out to be absent.
  if (!isData(step) || (existing !== undefined && !isUnknown(existing))) return false;
  return isCreate || (op === "update" && (isFailedCreate(before) || isResent(step, steps)));
}

/** True after a failed create, which the next update repeats with the current inputs. */
export function isFailedCreate(before: PlannedState | undefined): boolean {
  const { bucketId, deploymentId } = before?.outputs ?? {};
  return bucketId === null || deploymentId === null;
}

function isResent(step: PlannedStep, steps: readonly PlannedStep[]): boolean {
  const { before, after } = step;
  const change = after?.inputs["parametersChange"];
  if (before === undefined || after === undefined || change === undefined) return false;
  const { parameters, parametersUnsettled } = knownProperties(before);
  const [previous, next] = [parameters ?? {}, after.inputs["parameters"] ?? {}];
  if (parametersUnsettled === true) return true;
  if (!containsHidden([previous, next])) return !sameValue(previous, next);
  // With `refuse`, only a change of the claim's `additionalConfig` is sent.
  return change !== "refuse" || (mayChange(step, "parameters") && claimOf(after, steps)?.op === "update");
}

/** The step of the claim that a bucket belongs to. */
export function claimOf({ links }: PlannedState, steps: readonly PlannedStep[]): PlannedStep | undefined {
  if (links.parent === undefined) return undefined;
  return steps.find(
    ({ type, after }) =>
      resourceTypes.get(type)?.writesObject === true && after?.links.parent === links.parent,
  );
}

/** `settings.policy` overrides the policy in the parameters. */
function effective(properties: Properties): Properties {
  return (valueAt(properties, "settings.policy") ?? valueAt(properties, "settings.publicRead")) === undefined
    ? properties
    : { ...properties, parameters: {} };
}

function accessBy(type: string, properties: Properties): AnonymousAccess {
  const fields = resourceTypes.get(type)?.fields ?? {};
  const hidden = hiddenIn(fields, properties);
  // Do not parse the placeholder of a hidden value.
  const grants = (anonymousGrants({ fields, properties }) ?? []).filter(
    ({ field }) => !hidden.includes(field),
  );
  return { grants, hidden };
}

function rightsBy(grants: readonly AnonymousGrant[]): AnonymousRight[] {
  return [...new Set(grants.flatMap(({ rights }) => rights))].sort();
}

function describeGrant({ field, value }: AnonymousGrant): string {
  return `${field} is ${value}`;
}

function hiddenIn(fields: Fields, properties: Properties): string[] {
  const { anonymousMode = [], bucketPolicy = [] } = fields;
  const modes = [...anonymousMode, ...publishingPaths(fields)].filter((path) =>
    isHidden(valueAt(properties, path)),
  );
  const policies = bucketPolicy.flatMap((path) => {
    if (isHidden(valueAt(properties, path))) return [path];
    // A secret map may contain a policy. Unknown parameters are normal in a first preview and are not reported.
    const map = parentPath(path);
    const value = hiddenOrValue(properties, map);
    return isHidden(value) && (!isUnknown(value) || fields.settings?.includes(map) === true) ? [map] : [];
  });
  return [...modes, ...policies];
}

/** If a bucket's parameters are unknown, derives them from its ObjectBucketClaim and StorageClass. */
function withParametersOfClaim(bucket: PlannedState, steps: readonly PlannedStep[]): Properties {
  const { inputs } = bucket;
  const claim = isUnknown(inputs["parameters"]) ? claimOf(bucket, steps) : undefined;
  if (claim?.after === undefined) return inputs;
  const { storageClass, additionalConfig } = claim.after.inputs;
  const ofClass = isRecord(storageClass) ? storageClass["parameters"] : undefined;
  const [config, parameters] = [additionalConfig, ofClass].map((map) => (isRecord(map) ? map : {}));
  // OBC-061: the class takes precedence.
  return { ...inputs, parameters: { ...config, ...parameters } };
}
