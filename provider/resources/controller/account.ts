import { pathOf } from "../../kubernetes/object";
import type { Account, KeyTerms, WorkloadSecret } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { notesIn } from "../../keys/key-notes";
import { keyTimesOf } from "../../keys/key-times";
import { waitingKeysOf } from "../../keys/waiting-key";
import type { ControlledInputs, ControlledOutputs, WaitingObject } from "./state";
import { identifyControlled } from "../../run/resource-id";
import { plain, readStringMap, tryParseRecord } from "../../util/values";
import { gainedRights } from "../gained-rights";

/** One generation of an access, for the decision about its keys. */
export function accountOf(
  ctx: RunContext,
  access: ControlledInputs & Partial<ControlledOutputs> & { objectName: string },
): Account<WaitingObject> {
  const { kubernetes, namespace, objectName: name, accountId = "", uid = "", checksum = null } = access;
  const { secretName, claimUid } = access;
  const { accessSecretKey, accessToken } = access.credentials ?? {};
  const login = [accessSecretKey ?? accessToken ?? ""].filter((value) => value !== "");
  const key = {
    name,
    accountId,
    uid,
    checksum,
    grantedAt: access.grantedAt ?? null,
    // In this mode, the API server has dated the grant.
    ...(typeof access.grantedAt === "string" && { adoptedAt: access.grantedAt }),
    since: new Date().toISOString(),
  };
  const areIn = (values: readonly string[], except: readonly string[] = []) =>
    login.some((secret) => !except.includes(secret) && values.some((value) => value.includes(secret)));
  const rights = grantedRightsOf(access);
  return {
    record: ctx.accesses.at(ctx.steps.of(identifyControlled(access))),
    label: pathOf(access),
    name,
    rotation: access.rotation,
    times: keyTimesOf(access),
    buckets: [access.__movedTo ?? claimUid ?? ""],
    component: access.resource,
    // Before the first rotation, Pods may use the controller's own Secret.
    secrets: [
      workloadSecretOf(access),
      secretName === undefined ? undefined : { kubernetes, namespace, name: secretName },
    ].filter((secret) => secret !== undefined),
    credentials: access.ready === true ? { login, areIn, key } : undefined,
    waitingKeys: waitingKeysOf(access),
    notes: notesIn(access),
    rights: {
      of: (one) => (one === key ? rights : undefined),
      lackSomeOf: (other) => rights !== undefined && gainedRights(rights, other, { isKey: true }).length > 0,
    },
  };
}

/** The second Secret, which this package writes beside the controller's. */
export function workloadSecretOf(access: ControlledInputs): WorkloadSecret | undefined {
  const { kubernetes, namespace, workloadSecretName: name, claimUid: ownerUid } = access;
  return name === undefined ? undefined : { kubernetes, namespace, name, ownerUid };
}

/** Unknown if the class could not be read before the grant. */
export function grantedRightsOf({
  __grantedRights: stored,
}: Partial<ControlledOutputs>): KeyTerms | undefined {
  return stored === undefined
    ? undefined
    : { parameters: readStringMap(tryParseRecord(plain(stored) as string)) };
}
