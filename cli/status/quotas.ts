// Reports the quotas of an access's buckets. Some stores deny an upload to a full bucket without naming the quota.
import { isNearlyFull, isQuotaField, quotaText } from "../../provider/contracts/extension/quota";
import type { Unknown } from "../../provider/keys/lineage";
import { command } from "../../provider/util/quote";
import { hiddenOrValue } from "../review/values";
import type { Observation } from "./observer";
import type { BucketQuota, Finding, Judgement } from "./report";
import { bucketsOf, type Entry, type StoredAccess } from "./stored-access";

const unknownUse =
  "The store has not reported how much of the quota is in use. If it denies uploads, the bucket may be full.";

const onlyPlatform: Unknown = {
  reason:
    "only the store's administrator can read it. If reads work and uploads are denied, ask whether the bucket is full.",
  isPermanent: true,
};

function responsesOf(access: StoredAccess, observed: Observation | undefined) {
  return bucketsOf(access).flatMap(({ shown: bucket }, index) => {
    const response = observed?.publicAccess?.responses[index];
    if (response === undefined) return [];
    const quotas = (response.quotas?.limits ?? []).flatMap(({ field, limit, used }): BucketQuota[] =>
      isQuotaField(field) ? [{ bucket, field, limit, used }] : [],
    );
    return { bucket, quotas, reported: response.quotas, declarations: access.declarations[index] ?? [] };
  });
}

export function quotasOf(access: StoredAccess, observed: Observation | undefined): BucketQuota[] {
  return responsesOf(access, observed).flatMap(({ quotas }) => quotas);
}

/** Why the quotas of some buckets are unknown. */
export function uncheckedQuotas(access: StoredAccess, observed: Observation | undefined): Unknown[] {
  if (access.source === "controller" && observed !== undefined) return [onlyPlatform];
  return responsesOf(access, observed).flatMap(({ reported }) => reported?.unchecked ?? []);
}

export function judgeQuotas(access: StoredAccess, observed: Observation | undefined): Judgement {
  const buckets = responsesOf(access, observed);
  return {
    findings: buckets.flatMap(({ quotas, declarations }) =>
      quotas.filter(isNearlyFull).map((quota) => finding(quota, declarations)),
    ),
    notes: buckets.some(({ quotas }) => quotas.some(({ used }) => used === undefined)) ? [unknownUse] : [],
    checks: buckets
      .filter(({ reported }) => reported === undefined)
      .map(({ bucket }) => ({
        bucket,
        statement: "quota",
        method: "not checked",
        detail: "this version of the driver does not report it",
      })),
  };
}

function finding(quota: BucketQuota, declarations: readonly Entry[]): Finding {
  const { bucket, field } = quota;
  const path = `settings.quota.${field}`;
  const isDeclared = declarations.some(({ outputs }) => hiddenOrValue(outputs, path) !== undefined);
  const raise = isDeclared ? `raise ${path} and run \`pulumi up\`` : "have the quota raised where it was set";
  const message =
    `Bucket ${bucket} uses ${quotaText(quota)}, and the store rejects uploads that exceed this quota. Delete ` +
    `objects, or ${raise}. If it is deliberate, pass ${command`--allow ${`full-bucket:${bucket}`}`}.`;
  return { code: "full-bucket", name: bucket, summary: "bucket full", message };
}
