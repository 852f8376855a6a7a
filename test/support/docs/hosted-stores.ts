import type { StoreAccess } from "../../../tools/local/store-access";
import { issueKeySource } from "../stores/key-api";
import { edited } from "./moving-in";
import { Page } from "./page";

/** The program of docs/hosted-stores.md for a local store, before and after the rotation that the page describes. */
export function hostedStorePrograms(store: StoreAccess, clientEndpoint = store.endpoint) {
  const [shown = ""] = new Page("docs/hosted-stores.md").blocks("ts");
  const address = `endpoint: "${store.endpoint}", clientEndpoint: "${clientEndpoint}", region: "${store.region}"`;
  const local = edited(shown, /endpoint: ".*?", region: ".*?"/, address);
  const first = edited(local, /^declare function issueKey.*/m, issueKeySource);
  return {
    first,
    rotated: edited(first, '"photos-1"', '"photos-2"'),
    variables: { STORE_ACCESS_KEY_ID: store.accessKeyId, STORE_SECRET_ACCESS_KEY: store.secretAccessKey },
  };
}
