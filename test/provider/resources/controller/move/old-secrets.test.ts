import assert from "node:assert/strict";
import { rotatedName } from "../../../../../provider/resources/bucket-access/planning/rotation";
import { parseBucketInfo } from "../../../../../provider/resources/controller/bucket-info";
import { deleteOldSecrets } from "../../../../../provider/resources/controller/move/old-secrets";
import type { ControlledOutputs } from "../../../../../provider/resources/controller/state";
import { digest } from "../../../../../provider/util/values";
import {
  movedCluster,
  movedMetadata,
  namespace,
  oldAccess,
} from "../../../../support/models/controller-mode/moved-cluster";

const infoOf = (key: string) =>
  JSON.stringify({ spec: { secretS3: { accessKeyID: key, accessSecretKey: key } } });
const checksum = digest(parseBucketInfo("", infoOf("old")).credentials);
const secret = (name: string, key = "old", metadata = {}) => ({
  [`Secret ${name}`]: {
    metadata: { namespace, name, uid: "uid", ...metadata },
    data: { BucketInfo: btoa(infoOf(key)) },
  },
});
const current = { ...oldAccess, checksum, servedVersion: "objectstorage.k8s.io/v1alpha2" } as const;
const moved = { ...current, __movedTo: "new-claim" };

async function deletedOf(objects: Parameters<typeof movedCluster>[0], entry: ControlledOutputs = moved) {
  const { ctx, deleted } = movedCluster(objects);
  await deleteOldSecrets(ctx, entry);
  return deleted;
}

describe("the old controller's Secret after a move to v1alpha2", () => {
  it("is deleted once its access is gone, and not before", async () => {
    assert.deepEqual(await deletedOf(secret("web-cosi")), ["Secret web-cosi uid"]);
    const access = { "BucketAccess web": { metadata: movedMetadata(oldAccess) } };
    assert.deepEqual(await deletedOf({ ...secret("web-cosi"), ...access }), []);
  });

  it("stays if it has another key, another format or an owner", async () => {
    const flat = {
      "Secret web-cosi": { metadata: { namespace, name: "web-cosi" }, data: { A: btoa("old") } },
    };
    const owned = secret("web-cosi", "old", { ownerReferences: [{ kind: "App" }] });
    for (const objects of [{}, secret("web-cosi", "other"), flat, owned])
      assert.deepEqual(await deletedOf(objects), []);
  });

  it("stays if the access is adopted, was not moved, or is not from before the move", async () => {
    for (const entry of [
      { ...moved, adopted: true },
      { ...oldAccess, checksum, __movedTo: "new-claim" },
      current,
    ])
      assert.deepEqual(await deletedOf(secret("web-cosi"), entry), []);
  });

  it("is not looked for if the entry has no key from before the move", async () => {
    assert.deepEqual(await deletedOf({ BucketAccess: "forbidden" }, current), []);
  });

  it("is found for each waiting key, also if the access's own name looks rotated", async () => {
    for (const name of ["web", "web-r3-abcdef"]) {
      const retiredAccounts = [0, 12].map((generation) => ({
        name: rotatedName(name, generation),
        checksum,
        accountId: "",
        uid: "",
        since: "",
      }));
      const later = rotatedName("web-cosi", 12);
      assert.deepEqual(
        await deletedOf({ ...secret("web-cosi"), ...secret(later) }, { ...current, name, retiredAccounts }),
        ["Secret web-cosi uid", `Secret ${later} uid`],
      );
    }
  });
});
