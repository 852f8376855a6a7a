import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { Checkout } from "./support/checkout";
import { Fixtures } from "./support/fixtures";

describe("the provider paths that state stores", () => {
  const { root, manifest } = Checkout.current;
  const isListed = (specifier: string): boolean => specifier.replace("pulumi-cosi", ".") in manifest.exports;
  const sources = fs
    .readdirSync(path.join(root, "provider"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts"))
    .map((file) => ({
      name: file.slice(0, -3),
      text: fs.readFileSync(path.join(root, "provider", file), "utf8"),
    }));
  const providers = sources
    .filter(({ text }) => /^export const provider\b/m.test(text))
    .map(({ name }) => name);

  it("are listed in package.json and lead to a provider, for every release", () => {
    const stored = new Set(Fixtures.all().flatMap((fixtures) => fixtures.providers()));
    assert.ok(stored.size >= 23);
    for (const specifier of stored) {
      assert.ok(isListed(specifier), `${specifier} is not listed in "exports"`);
      const file = path.relative(path.join(root, "dist", "provider"), Checkout.current.resolve(specifier));
      assert.ok(
        providers.includes(file.slice(0, -3)),
        `${specifier} leads to ${file}, which has no provider`,
      );
    }
  });

  it("are listed in package.json for every provider of this build", () => {
    const targets = Object.values(manifest.exports);
    assert.deepEqual(
      providers.filter((name) => !targets.includes(`./dist/provider/${name}.js`)),
      [],
    );
    // A resource that names its provider's current file would resolve through the wildcard entry.
    const named = providers.filter((name) => sources.some(({ text }) => text.includes(`"${name}"`)));
    assert.deepEqual(
      named.filter((name) => !isListed(`pulumi-cosi/provider/${name}`)),
      [],
    );
  });
});
