import type * as pulumi from "@pulumi/pulumi";
import { expiringToken } from "../../contracts/credentials/expiry";
import { fieldAt, stringAt } from "../../kubernetes/fields";
import { identityChanges, keepNamed } from "../../kubernetes/identity";
import { rejectModeChange } from "../../kubernetes/mode";
import { namespaceProblem, objectNameProblem } from "../../kubernetes/names";
import { configMapKind, describe, pathOf, secretKind, type KubernetesKind } from "../../kubernetes/object";
import { diffResult } from "../../kubernetes/recorded";
import { keepTarget } from "../../kubernetes/target";
import { bucketClaimKind } from "../../models/objectstorage-v1alpha1/kinds";
import { CheckFailures } from "../../pulumi/check-failures";
import type { RunContext } from "../../run/context";
import { gatherFacts } from "../../deletion/facts";
import {
  decideDeletion,
  observedPolicy,
  type DeletionDecision,
  type ObservedPolicy,
} from "../../deletion/decision";
import { CosiError, withCode } from "../../util/errors";
import { isAppBucketUrn } from "../../util/type-token";
import { containsUnknown, isUnknown, sameValue } from "../../util/values";
import { planRotation, rotationProblem } from "../bucket-access/rotation";
import { warnOfEditedClass } from "./class-drift";
import { bucketOf, requireSource, type ControlledKind } from "./kind";
import { accountOf } from "./account";
import { announceWaitingKeys } from "../../keys/waiting-list";
import { warnOfGap } from "../../keys/revoke";
import { retainIncomplete } from "./object-bucket-conflicts";
import { inputKeys, type ControlledInputs, type ControlledOutputs } from "./state";
import { Warnings } from "./warnings";

export function check(
  ctx: RunContext,
  model: ControlledKind,
  olds: Partial<ControlledInputs>,
  { workloadSecret, ...given }: ControlledInputs,
): pulumi.dynamic.CheckResult<ControlledInputs> {
  rejectModeChange(olds, "controller");
  const { awaitingCreate } = ctx.controllerObjects;
  if (olds.name === undefined && model.bucket !== undefined)
    awaitingCreate.set(given.resource, given.protectData !== false);
  // A rotation is checked again without the state.
  const named = olds.name === undefined ? ctx.accesses.ofControlled(given).nextGeneration : olds;
  const inputs = {
    ...keepNamed(named ?? {}, given),
    kubernetes: keepTarget(olds.kubernetes, given.kubernetes),
    spec: keepDerivedPrefix(olds, given),
  };
  const { kubernetes, namespace, name, spec } = inputs;
  if (model.bucket === undefined) {
    const record = ctx.accesses.ofControlled(inputs);
    record.declaredAs = given.resource;
    ctx.accesses.declareSecret(record, given.resource, workloadSecret);
  } else
    ctx.accesses.declareSecret(ctx.accesses.ofComponent(inputs.resource), given.resource, workloadSecret);
  const failures = new CheckFailures();
  failures.validate("namespace", namespace, namespaceProblem);
  failures.validate("name", name, objectNameProblem);
  failures.validate("rotation", inputs.rotation, rotationProblem);
  failures.validate("timeoutSeconds", inputs.timeoutSeconds, (seconds) =>
    Number.isFinite(seconds) && seconds > 0 ? undefined : "must be a positive number.",
  );
  for (const key of ["adopt", "protectData", "repairStatus"] as const) {
    failures.validate<unknown>(key, inputs[key], (value) =>
      typeof value === "boolean" ? undefined : "must be true or false.",
    );
  }
  const objects = [{ kind: model.kind, name }, ...model.generated({ metadata: { namespace, name }, spec })];
  for (const [argument, kind, own] of [
    ["secretName", secretKind, inputs.workloadSecretName],
    ["configMapName", configMapKind, inputs.workloadConfigMapName],
  ] as const) {
    if (own === undefined || isUnknown(own)) continue;
    if (objects.some((object) => object.kind === kind && object.name === own)) {
      failures.add(
        argument,
        `is "${own}", the ${kind.kind} that the controller writes. Choose another name.`,
      );
    }
    objects.push({ kind, name: own });
  }
  // The claims `team/a-logs` and `team-a/logs` would share an ObjectBucket.
  const bucket = containsUnknown([namespace, name])
    ? undefined
    : bucketOf(model, { metadata: { namespace, name } });
  for (const object of [
    ...objects.map((object) => ({ ...object, namespace })),
    ...(bucket ? [bucket] : []),
  ]) {
    const problem = ctx.objectWriters.problemOf({ ...object, kubernetes, resource: given.resource });
    if (problem !== undefined) failures.add("", problem, "DuplicateName");
  }
  if (olds.name === undefined) model.checkNew?.(inputs, new Warnings(ctx.log, model.kind, inputs));
  return failures.result(inputs);
}

/** An AppBucket derives `generateBucketName` from its own name. A rename with an alias must not replace the claim. */
function keepDerivedPrefix(olds: Partial<ControlledInputs>, { resource, spec }: ControlledInputs) {
  const generateBucketName = stringAt(olds.spec, "generateBucketName");
  const isDerived = isAppBucketUrn(resource) && stringAt(spec, "generateBucketName") !== null;
  return isDerived && generateBucketName !== null ? { ...spec, generateBucketName } : spec;
}

/** Only a rotation makes the controller grant again. */
function warnOfExpiry(ctx: RunContext, access: ControlledOutputs): void {
  const token = expiringToken({ expiry: access.credentials?.expiry, grantedAt: access.grantedAt });
  if (token === undefined) return;
  const text = `The token ${token.description}. Change rotation.trigger, and set rotation.everyDays below its lifetime.`;
  ctx.log.warn("BucketAccess", pathOf(access), withCode("TokenExpiring", text));
}

export function diff(
  ctx: RunContext,
  model: ControlledKind,
  olds: ControlledOutputs,
  news: ControlledInputs,
): pulumi.dynamic.DiffResult {
  // Before the engine deletes a claim, it diffs the accesses with these inputs unknown.
  if (isUnknown(news.claimUid) && isUnknown(news.spec)) {
    const claim = { ...olds, name: stringAt(olds.spec, "bucketClaimName") ?? "" };
    const isProtected = [...ctx.controllerObjects.awaitingCreate.values()].includes(true);
    if (survivesForcedReplacement(ctx, bucketClaimKind, claim, isProtected)) return { changes: false };
  }
  const changed = [
    ...identityChanges<ControlledInputs>(olds, news, ["namespace", "name"]),
    ...specChanges(olds, news),
  ];
  if (olds.claimUid !== news.claimUid && (!olds.adopted || isUnknown(news.claimUid)))
    changed.push("claimUid");
  if (olds.lost && !olds.adopted && news.protectData === false) changed.push("uid");
  const rotates = changed.length === 0 && isRotationDue(olds, news);
  if (rotates) changed.push("rotation");
  const account = accountOf(ctx, olds);

  if (changed.length === 0) {
    // A refresh also calls diff, but only the program registers a writer.
    const isDeclared = ctx.objectWriters.writerOf({ ...news, kind: model.kind }) !== undefined;
    if (isDeclared) {
      ctx.controllerObjects.inUse.add(olds.uid);
      if (olds.claimUid !== undefined) account.record.current = account;
      warnOfExpiry(ctx, olds);
      warnOfEditedClass(
        new Warnings(ctx.log, model.kind, olds),
        olds,
        news.declaredClass ?? olds.editedClass,
      );
      if (olds.deletionPolicy === "Delete" && news.classPolicy === "Retain")
        ctx.log.warn(model.kind.kind, pathOf(olds), retainIncomplete(olds.objectBucketName ?? ""));
    }
    const isKeyDue = isDeclared && announceWaitingKeys(ctx, { ...account, rotation: news.rotation });
    // The class's policy matters only if the state must stop promising Retain.
    const losesRetain = isDeclared && olds.deletionPolicy === "Retain" && news.classPolicy === "Delete";
    return diffResult(
      olds,
      news,
      [],
      isKeyDue ||
        losesRetain ||
        inputKeys.some((key) => key !== "classPolicy" && !sameValue(olds[key], news[key])),
    );
  }
  if (olds.adopted || news.adopt === true) {
    throw new CosiError(
      "SpecMismatch",
      `${describe(model.kind, olds)} is adopted and cannot be replaced. Revert the change to ${changed.join(", ")}.`,
    );
  }
  if (rotates) {
    const record = ctx.accesses.ofControlled(news);
    record.replaced = { account, name: account.name, accountId: olds.accountId ?? null, adopted: false };
    record.nextGeneration = { generation: olds.generation + 1, name: olds.name, resource: olds.resource };
    if (olds.generation === 0) {
      ctx.log.warn(
        model.kind.kind,
        pathOf(olds),
        `the rotation deletes the controller's Secret ${String(olds.spec["credentialsSecretName"])}. Workloads must use the secretName output.`,
      );
    }
  } else if (olds.lost && news.protectData === false) {
    // The claim may have been restored since the last refresh.
    if (olds.protectData !== false) ctx.controllerObjects.protectedClaims.add(olds.uid);
  } else if (model.bucket !== undefined) {
    planClaimReplacement(ctx, model, olds, news, changed);
  }
  if (model.bucket !== undefined) ctx.controllerObjects.replacedClaims.add(describe(model.kind, olds));
  else if (!rotates) account.record.revokedFirst = account.name;
  planSourceCheck(ctx, model, olds, news);
  if (!rotates && olds.credentials !== undefined && !olds.lost) warnOfGap(ctx, pathOf(olds));
  const replaces = [...new Set(changed.map((path) => path.replace(/\..*/, "")))];
  return { changes: true, replaces, deleteBeforeReplace: !rotates };
}

/**
 * `--replace` skips `diff` and checks a claim without its state, so a claim that was renamed with an alias loses its
 * default name. Claims are deleted before their replacement is created, whereas removed claims are deleted after all
 * creates. An unplanned delete before a create is therefore a forced replacement.
 *
 * @returns True if the claim is replaced by force and the program still declares its object.
 * @throws CosiError if the replacement would delete a protected claim.
 */
export function survivesForcedReplacement(
  ctx: RunContext,
  kind: KubernetesKind,
  claim: ControlledInputs,
  isProtected: boolean,
): boolean {
  const { awaitingCreate, replacedClaims } = ctx.controllerObjects;
  if (awaitingCreate.size === 0 || replacedClaims.has(describe(kind, claim))) return false;
  if (ctx.objectWriters.writerOf({ ...claim, kind }) !== undefined) return true;
  if (!isProtected) return false;
  throw new CosiError(
    "DataProtected",
    `The forced replacement would delete ${describe(kind, claim)}, because the new claim has another name or namespace. ` +
      `To keep it, set name: "${claim.name}" and namespace: "${claim.namespace}". ` +
      "To delete it, first apply protectData: false in a separate update.",
  );
}

/** The check is deferred until the deletion, because the same update may create the class. */
function planSourceCheck(
  ctx: RunContext,
  model: ControlledKind,
  olds: ControlledOutputs,
  news: ControlledInputs,
): void {
  if (containsUnknown([news.spec, news.kubernetes])) return;
  const desired = { metadata: { namespace: news.namespace, name: news.name }, spec: news.spec };
  if (sameValue(model.source(desired), model.source({ ...desired, spec: olds.spec }))) return;
  ctx.controllerObjects.preconditions.set(olds.uid, async () =>
    requireSource(await ctx.clusters.connect(news.kubernetes ?? {}), model, desired),
  );
}

function planClaimReplacement(
  ctx: RunContext,
  model: ControlledKind,
  olds: ControlledOutputs,
  news: ControlledInputs,
  changed: readonly string[],
): void {
  const policy = observedPolicy(olds.deletionPolicy);
  const isProtected = olds.protectData !== false || news.protectData !== false;
  const subject = { stored: { deletionPolicy: olds.deletionPolicy }, byController: true };
  const decision = decideDeletion(gatherFacts(ctx, subject, { isReplaced: isProtected && olds.ready }));
  if (decision.action === "reject")
    throw deletionRejected(model, olds, decision.reason, policy, `the change to ${changed.join(", ")}`);
  // The state can be stale, so delete decides again with the live objects.
  if (isProtected) ctx.controllerObjects.protectedClaims.add(olds.uid);
  if (decision.action === "retain") {
    ctx.log.warn(
      model.kind.kind,
      pathOf(olds),
      `the replacement retains bucket ${olds.bucketName ?? ""}, but does not copy its data.`,
    );
  }
}

/** @param policy The policy that the controller would apply. */
export function deletionRejected(
  model: ControlledKind,
  claim: ControlledInputs,
  reason: Extract<DeletionDecision, { action: "reject" }>["reason"],
  policy: ObservedPolicy,
  change: string,
): CosiError {
  const name = describe(model.kind, claim);
  const found =
    policy === "unknown" ? "Its policy cannot be read, which counts as Delete" : `Its policy is ${policy}`;
  if (reason === "liveDeletes") {
    const objects = `its ${model.bucket?.kind.kind ?? ""}${model.bucket?.followsClass ? " and its class" : ""}`;
    return new CosiError(
      "DataProtected",
      `Deleting ${name} would delete its bucket, although the state says Retain. ${found}. ` +
        `To keep the data, set Retain on ${objects}. To delete it, first run \`pulumi refresh\`.`,
    );
  }
  return new CosiError(
    "DataProtected",
    `Replacing ${name} would delete its bucket. ${found}. ` +
      `Revert ${change}, or first apply protectData: false in a separate update.`,
  );
}

/** OBC-111: only `additionalConfig` changes in place. An unknown value is compared again during the update. */
function specChanges(olds: ControlledInputs, news: ControlledInputs): string[] {
  if (isUnknown(news.spec)) return [];
  return Object.keys({ ...olds.spec, ...news.spec })
    .filter((key) => {
      const value = fieldAt(news.spec, key);
      return key !== "additionalConfig" && !containsUnknown(value) && !sameValue(olds.spec[key], value);
    })
    .map((key) => `spec.${key}`);
}

function isRotationDue({ rotation, grantedAt }: ControlledOutputs, news: ControlledInputs): boolean {
  if (isUnknown(news.rotation)) return false;
  const now = new Date();
  const stored = { ...rotation, generation: 0, firstName: "", since: grantedAt ?? now.toISOString() };
  return planRotation({ rotation: stored }, news.rotation, now)?.generation === 1;
}
