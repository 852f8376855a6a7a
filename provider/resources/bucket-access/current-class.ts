// DATA-014: an account keeps the values that it was granted with, but every new account gets those of its class now.
import { sameDriverName } from "../../contracts/driver-name";
import { rightsParameters } from "../../contracts/extension/key-rights";
import { stringAt, stringsAt } from "../../kubernetes/fields";
import { describe, type KubernetesObject } from "../../kubernetes/object";
import { readAccessClass } from "../../models/cosi-2020-07/records";
import { storageClassKind } from "../../models/objectbucket/kinds";
import { maskParameters } from "../../pulumi/secret-input";
import type { RunContext } from "../../run/context";
import type { ClassTerms, CurrentClass, LiveClass } from "../../run/current-classes";
import { CosiError } from "../../util/errors";
import { select, split } from "../../util/select";
import { canonical, containsUnknown, sameValue } from "../../util/values";
import { keepClassCopy } from "../shared-plan";
import type { GrantedAccount } from "./account";
import { requireModesWithinClass } from "./additional-buckets";
import { classInputs } from "./class-drift";
import type { AccessInputs, CheckedInputs } from "./inputs";
import type { AccessOutputs } from "./state";
import type { AccessRecord } from "../../run/access-records";

const termKeys = [...classInputs, "secretParameters"] as const;

/** Records where a grant in this run finds the class, because the checked inputs may hold an older copy. */
export function recordClass(record: AccessRecord, checked: AccessInputs, current: CurrentClass): void {
  const isKnown = checked.bucketAccessClassName !== undefined && !containsUnknown([checked.objects, current]);
  record.declare({ currentClass: isKnown ? current : undefined });
}

/**
 * The values that a new account gets instead of the copy in its inputs. `undefined` if that copy is current.
 *
 * @throws CosiError if the access does not fit the class any more.
 */
export async function currentTerms(ctx: RunContext, inputs: CheckedInputs): Promise<GrantedAccount["terms"]> {
  const current = ctx.accesses.of(inputs).currentClass;
  const terms = current && ("kind" in current ? await readTerms(ctx, inputs, current) : current);
  if (terms === undefined || sameTerms(inputs, terms)) return undefined;
  const { bucketAccessClassName: className = "", authenticationType, name } = inputs;
  if (terms.authenticationType?.toLowerCase() !== authenticationType.toLowerCase()) {
    throw new CosiError(
      "IncompatibleClass",
      `Access ${name} needs a new account, but its class ${className} no longer has the authenticationType ${authenticationType}. ` +
        "Replace the access, for example under another name, and run `pulumi up --refresh`.",
    );
  }
  const { parameters = {}, policyActions = null } = terms;
  const result = {
    parameters,
    ...(sameValue(inputs.policyActions, policyActions) ? {} : { policyActions }),
    ...(terms.secretParameters === true ? { secretParameters: true } : {}),
  };
  maskParameters(ctx, { ...inputs, ...result });
  requireModesWithinClass({ ...inputs, ...result });
  ctx.log.warn("access", name, `its class ${className} was edited. The new account has the current values.`);
  return result;
}

/** The state as `diff` compares it. The class's values replace no account, even if the inputs hold an older copy. */
export function withCheckedTerms(olds: AccessOutputs, news: AccessInputs): AccessOutputs {
  const terms = select(news, termKeys);
  if (!isSameClass(olds, news) || containsUnknown(terms) || sameTerms(olds, news)) return olds;
  const [, others] = split(olds, (key) => termKeys.some((term) => term === key));
  return { ...others, ...terms } as AccessOutputs;
}

/** The inputs of an update, with the values that the account was granted with. */
export function withGrantedTerms(olds: AccessOutputs, news: AccessInputs): AccessInputs {
  if (!isSameClass(olds, news) || sameTerms(olds, news)) return news;
  const inputs = { ...news };
  keepClassCopy(olds, inputs, "bucketAccessClassName", classInputs);
  requireModesWithinClass(inputs);
  return inputs;
}

function isSameClass({ bucketAccessClassName: before }: AccessInputs, news: AccessInputs): boolean {
  return before !== undefined && before === news.bucketAccessClassName;
}

function sameTerms(left: ClassTerms, right: ClassTerms): boolean {
  const normalize = ({ parameters = {}, policyActions = null, authenticationType = "Key" }: ClassTerms) =>
    canonical([parameters, policyActions, authenticationType.toLowerCase()]);
  return normalize(left) === normalize(right);
}

async function readTerms(
  ctx: RunContext,
  inputs: CheckedInputs,
  live: LiveClass,
): Promise<ClassTerms | undefined> {
  const { bucketAccessClassName: name = "", objects } = inputs;
  const client = await ctx.clusters.connect(objects?.kubernetes ?? {});
  const object = await client.get(live.kind, { name });
  const driverName = stringAt(object, "driverName") ?? stringAt(object, "provisioner") ?? "";
  if (object === undefined || !sameDriverName(driverName, live.driverName)) {
    // Existing accesses outlive their class.
    const problem = object === undefined ? "no longer exists" : "now belongs to another driver";
    const text = `${describe(live.kind, { name })} ${problem}, so the new account has the stored values.`;
    ctx.log.warn("access", inputs.name, text);
    return undefined;
  }
  return {
    authenticationType: stringAt(object, "authenticationType") ?? inputs.authenticationType,
    parameters: parametersOf(object, inputs, live),
    // Only the classes of cosi-2020-07 have a protocol and actions.
    policyActions: readAccessClass(object)?.policyActions ?? null,
    ...select(live, ["secretParameters"]),
  };
}

/** A StorageClass also describes the bucket and its store, which do not follow an edit. Only the rights do. */
function parametersOf(
  object: KubernetesObject,
  { parameters = {} }: CheckedInputs,
  { kind, claimParameters }: LiveClass,
): Record<string, string> {
  const ofClass = stringsAt(object, "parameters");
  if (kind.kind !== storageClassKind.kind) return ofClass;
  const isRight = (key: string) => key === "accessMode" || rightsParameters.some((right) => right === key);
  return Object.fromEntries([
    ...Object.entries(parameters).filter(([key]) => !isRight(key)),
    ...Object.entries({ ...claimParameters, ...ofClass }).filter(([key]) => isRight(key)),
  ]);
}
