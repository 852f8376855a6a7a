import assert from "node:assert/strict";
import { findLeftByAdopters } from "../../../cli/review/former-adopters";
import { readPreview } from "../../../cli/review/preview";
import { findingsOf, languages, step, unknownText, withStates } from "./steps";

for (const [kind, existing, id] of [
  ["Bucket", "existingBucketId", "bucketId"],
  ["Deployment", "existingDeploymentId", "deploymentId"],
] as const) {
  describe(`the review of a removed ${kind} whose adopter moves`, () => {
    const type = languages.TypeScript(kind);
    const owned = { name: "photos", deletionPolicy: "Delete" };
    const hasPhotos = { outputs: { [id]: "photos" } };
    const removal = (op = "delete") =>
      step(op, type, "owner", owned, op === "replace" ? { ...owned, name: "other" } : undefined, hasPhotos);
    const owner = withStates(removal(), { before: { created: "monday" } });
    const adopter = (op: string, next: string | undefined, ofType = type) =>
      step(op, ofType, "app", { [existing]: "photos" }, next ? { [existing]: next } : undefined, hasPhotos);
    const moved = adopter("replace", "videos");
    /** The adopter in the retry of a failed update. */
    const successor = (op: string, adoption: object) =>
      step(
        op,
        type,
        "app",
        { [existing]: "videos" },
        op === "delete" ? undefined : { [existing]: "videos" },
        {
          outputs: { [id]: "videos", __formerAdoptions: [{ id: "photos", ...adoption }] },
        },
      );
    const ofOwner = (...steps: object[]) =>
      findingsOf(...steps).filter(({ resource }) => resource.endsWith(" owner"));
    const categories = (...steps: object[]) =>
      ofOwner(...steps)
        .map(({ category }) => category)
        .join();

    it("reports the data as retained, also in the retry", () => {
      assert.match(ofOwner(owner, moved)[0]?.what ?? "", /photos is retained .* had adopted it moves/);
      for (const other of [moved, successor("same", {}), successor("update", { owners: ["monday"] })])
        assert.equal(categories(owner, other), "orphaned-data");
      assert.equal(categories(removal(), successor("same", { owners: [removal().urn] })), "orphaned-data");
      assert.equal(
        categories(owner, moved, { ...successor("same", { owners: [] }), urn: `${moved.urn}2` }),
        "orphaned-data",
      );
    });

    it("still reports the deletion if the update may make it", () => {
      const otherKind = languages.TypeScript(kind === "Bucket" ? "Deployment" : "Bucket");
      const others = [
        adopter("delete", undefined),
        adopter("replace", unknownText),
        adopter("update", "videos"),
        adopter("replace", "videos", otherKind),
        withStates(moved, {
          after: { provider: "urn:pulumi:prod::shop::pulumi:providers:pulumi-nodejs::other::1" },
        }),
        step("replace", type, "app", { name: "photos" }, { name: "videos" }, hasPhotos),
        successor("same", { owners: ["sunday"] }),
        successor("same", { id: "films" }),
        successor("delete", {}),
        successor("refresh", {}),
        step("create", type, "app", undefined, { [existing]: "videos" }),
        step("replace", `${type}Access`, "app", { adopted: true }, {}, hasPhotos),
      ];
      for (const other of others) assert.equal(categories(owner, other), "data-loss", JSON.stringify(other));
    });

    it("still reports the deletion by an owner that is replaced, or deleted ahead of a dependency", () => {
      const leftOver = withStates(removal("delete-replaced"), { before: { delete: true } });
      for (const other of [removal("replace"), removal("delete-replaced"), leftOver])
        assert.equal(categories(other, moved), "data-loss");
      const createdFirst = { ...removal("replace"), op: "create-replacement" };
      assert.equal(categories(createdFirst, removal("replace"), moved), "data-loss");
    });

    it("does not count a replacement that adopts the same data again", () => {
      const steps = readPreview(JSON.stringify({ steps: [owner, adopter("replace", "photos")] }), "a test");
      const [removed] = steps;
      assert.ok(removed?.before);
      assert.equal(findLeftByAdopters(steps)(removed, removed.before), false);
    });
  });
}
