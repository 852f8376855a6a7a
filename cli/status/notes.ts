// What can stop an application although its key and its bucket are in order.
import { parseStoreUrl } from "../../provider/resources/bucket-access/credentials/secret-data";
import { readString, tryParseRecord } from "../../provider/util/values";
import { hiddenOrValue } from "../review/values";
import type { Observation } from "./observer";
import { isDatabase, type StoredAccess } from "./stored-access";

export function notesOfUse(access: StoredAccess, { key, trial }: Observation): string[] {
  if (trial?.outcome === "badSignature" && key !== "rejected") {
    return [
      `The store at ${trial.address} rejects the key's signature. Either the key has a new secret, or a proxy changes the Host header. If the workloads fail too, replace the key.`,
    ];
  }
  const ofEndpoint =
    "Workloads get another endpoint than the Driver's, from clientEndpoint or endpointOverride. It was not tried.";
  return key === "works" && !isDatabase(access.entry) && hasOtherEndpoint(access) ? [ofEndpoint] : [];
}

/** Either address can be a secret, so the note names neither. */
function hasOtherEndpoint({ entry: { outputs } }: StoredAccess): boolean {
  const given = outputs["endpointOverride"] ?? hiddenOrValue(outputs, "granted.secrets.endpoint");
  // The store's address begins with the URL of its S3 API.
  const [own] = readString(tryParseRecord(readString(outputs["__store"]))?.["address"]).split(" ");
  const [ofWorkloads, ofDriver] = [readString(given), own].map((url) => parseStoreUrl(url)?.origin);
  return ofWorkloads !== undefined && ofDriver !== undefined && ofWorkloads !== ofDriver;
}
