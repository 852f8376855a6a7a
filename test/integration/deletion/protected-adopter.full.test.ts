import assert from "node:assert/strict";
import { useProtectedAdopter } from "../../support/protected-adopter";

// protected-adopter.test.ts has --exclude-protected.
describe("each further way in which the Pulumi CLI skips an adopter in a destroy [DATA-016]", () => {
  const { stack, buckets, photos } = useProtectedAdopter();
  const destroy = ["destroy", "--yes", "--skip-preview"];

  const ways: [args: string[], variables: Record<string, string>][] = [
    [["--continue-on-error"], {}],
    [["-x", "**::web"], {}],
    [[], { PULUMI_OPTION_EXCLUDE: "**::web" }],
    [[], { PULUMI_OPTION_TARGET: "**::photos" }],
  ];
  for (const [args, variables] of ways) {
    it(`keeps the objects with ${[...args, ...Object.keys(variables)].join(" ")}`, async () => {
      const output = await stack().fail([...destroy, ...args], variables);
      assert.match(output, /\[OwnershipUnclear\] The bucket photos was not deleted/);
      assert.deepEqual(await photos(), ["cat"]);
    });
  }

  it("deletes everything with --ignore-protect", async () => {
    await stack().succeed([...destroy, "--ignore-protect"]);
    assert.deepEqual(await buckets(), ["logs"]);
  });
});
