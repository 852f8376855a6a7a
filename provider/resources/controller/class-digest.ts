import { digest, readRecord, readString } from "../../util/values";

/** Identifies the terms of a BucketAccessClass. It is short, because the parameters may be secret. */
export function classDigest(accessClass: object): string {
  const { authenticationType, parameters } = readRecord(accessClass);
  return digest([readString(authenticationType).toLowerCase(), readRecord(parameters)]).slice(0, 6);
}
