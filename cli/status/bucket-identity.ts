// Decides whether each bucket of an access is the one that the stack created.
import { describeLostRecord } from "../../provider/resources/bucket/checking/lost-record";
import { dataNoun } from "../../provider/resources/bucket/checking/store-name";
import { isOwned, type BucketOutputs } from "../../provider/resources/bucket/state";
import { command } from "../../provider/util/quote";
import type { Observation } from "./observer";
import type { Check, Finding, Judgement } from "./report";
import { bucketsOf, typed, type StoredAccess } from "./stored-access";

const lost = {
  none: { code: "missing-bucket-record", fact: "record missing" },
  other: { code: "other-owner", fact: "has other owner" },
} as const;

const accepted = {
  copy: "is a copy in an accepted store",
  confirmed: "was confirmed as this stack's",
} as const;

export function judgeIdentity(access: StoredAccess, observed: Observation | undefined): Judgement {
  const buckets = bucketsOf(access).map(({ shown }, index) => ({
    shown,
    own: access.declarations[index]?.map(typed<BucketOutputs>).find(isOwned),
    record: observed?.records?.[index],
  }));
  return {
    findings: buckets.flatMap(({ shown, own, record }): Finding[] => {
      if (own === undefined || (record !== "none" && record !== "other")) return [];
      const allow = command`--allow ${`${lost[record].code}:${shown}`}`;
      const noun = dataNoun(own.driver);
      const message = `${describeLostRecord(record, own, shown)} To accept the ${noun} as it is, pass ${allow}.`;
      return [{ code: lost[record].code, summary: `${noun} ${lost[record].fact}`, name: shown, message }];
    }),
    notes: buckets.flatMap(({ shown, record }) =>
      record === "copy" || record === "confirmed"
        ? `Bucket ${shown} ${accepted[record]} and has no ownership record, so the driver will never delete it.`
        : [],
    ),
    checks: buckets.map(({ shown: bucket, own, record }): Check => {
      const check = { bucket, statement: "identity" } as const;
      if (record !== undefined && !(record in accepted))
        return { ...check, method: "read from the store", detail: "ownership record" };
      const detail = own === undefined ? "this stack has not created it" : "no ownership record was compared";
      return { ...check, method: "not checked", detail };
    }),
  };
}
