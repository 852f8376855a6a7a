// In controller mode, only the state knows the rights that a key's class gave at the grant.
import { bundledDriverName } from "../../provider/contracts/driver-name";
import type { ControlledOutputs } from "../../provider/resources/controller/state";
import { command } from "../../provider/util/quote";
import { readStringMap, tryParseRecord } from "../../provider/util/values";
import type { Observation } from "./observer";
import type { Finding } from "./report";
import { declaredRights, typed, type StoredAccess } from "./stored-access";

/** Empty if the grant has recorded nothing. The prefix can be a secret. */
export function recordedRights({ source, entry, bucket }: StoredAccess): {
  readonly mode?: string | undefined;
  readonly prefix?: string | undefined;
} {
  const { __grantedRights: recorded } = typed<ControlledOutputs>(entry);
  if (source !== "controller" || recorded === undefined) return {};
  const { accessMode, prefix } = readStringMap(tryParseRecord(recorded));
  // Another vendor's class may limit a key through parameters of its own.
  const isBundled = bucket?.outputs["driverName"] === bundledDriverName;
  return { mode: accessMode ?? (isBundled ? "rw" : undefined), prefix };
}

/** A write-only key may not list either, so a denial is a finding only with the recorded mode. */
export function findingsOfDeniedListing(access: StoredAccess, { trial }: Observation): Finding[] {
  const { mode = "", prefix } = recordedRights(access);
  if (trial?.isDenied !== true || !["rw", "ro"].includes(mode)) return [];
  const { bucket } = declaredRights(access);
  const message =
    `The store at ${trial.address} denies the key a listing of bucket ${bucket}${prefix ? " below its prefix" : ""}, ` +
    `although the key was granted ${mode} access. Ask the store's administrator whether its rights were removed to ` +
    "stop a leak. To get a new key with the rights of the class, change rotation.trigger and run `pulumi up`. If a " +
    `policy denies only this machine, pass ${command`--allow ${`denied-rights:${bucket}`}`}.`;
  return [{ code: "denied-rights", name: bucket, summary: "rights denied", message }];
}
