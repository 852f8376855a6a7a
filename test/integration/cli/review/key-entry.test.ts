import assert from "node:assert/strict";
import { printedLine, reviewOf, withDescription } from "../../../support/cli/review";
import { useMemoryStack } from "../../../support/memory-stack";

describe("the Allow line for a key's wider rights, with a simulated engine on fakes", function () {
  this.timeout(120_000);
  const { driver, up } = useMemoryStack();
  const program = (...writers: string[]) => {
    const argsOf = (name: string) => ({
      namespace: "staging",
      accessMode: writers.includes(name) ? "rw" : "ro",
    });
    return [
      { type: "AppBucket", name: "photos", args: { ...argsOf("photos"), driver, bucketName: "photos" } },
      {
        type: "AppBucketAccess",
        name: "partner",
        args: { ...argsOf("partner"), bucket: { $resource: "photos" } },
      },
    ];
  };
  async function review(description: string, ...writers: string[]) {
    let preview = "";
    await up(program(...writers), { previewOnly: true, onPreview: (json) => (preview = json) });
    return withDescription(description, (...flags) =>
      reviewOf(["-", "--fail-on", "access-widening", ...flags], preview),
    );
  }

  it("accepts no other key of the bucket, although the key has the bucket's name", async () => {
    await up(program());
    const line = printedLine((await review("", "photos")).out);
    assert.equal(line, "Allow: access-widening:access/photos/photos");
    assert.equal((await review(line, "photos")).code, 0);
    const later = await review(line, "photos", "partner");
    assert.deepEqual(
      [later.code, printedLine(later.out)],
      [1, `${line}, access-widening:access/photos/partner`],
    );
  });
});
