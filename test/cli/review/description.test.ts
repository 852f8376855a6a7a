import assert from "node:assert/strict";
import fc from "fast-check";
import { allowLine, readDescription } from "../../../cli/review/description";
import { printedLine, reviewOf, withDescription } from "../../support/cli/review";
import { Page } from "../../support/docs/page";
import { driver, languages, step } from "./steps";

describe("review --description", () => {
  const [bucket, access] = [languages.TypeScript("Bucket"), languages.TypeScript("BucketAccess")];
  const deleted = (name: string, driverName = driver.driverName) =>
    step("delete", bucket, `${name}-${driverName}`, {
      name,
      deletionPolicy: "Delete",
      driver: { ...driver, driverName },
    });
  const retained = (name: string) => step("delete", bucket, name, { name, deletionPolicy: "Retain" });
  const published = (name: string) =>
    step("update", bucket, name, { name }, { name, settings: { publicRead: true } });
  const withMode = (name: string, accessMode: string) => ({ name, parameters: { accessMode } });
  const widened = (name: string) => ({
    ...step("replace", access, name, withMode(name, "ro"), withMode(name, "rw")),
    replaceReasons: ["parameters"],
  });

  const widenedOn = (bucketId: string, name: string, field = "bucketId") => ({
    ...step(
      "replace",
      access,
      name,
      { ...withMode(name, "ro"), [field]: bucketId },
      { ...withMode(name, "rw"), [field]: bucketId },
    ),
    replaceReasons: ["parameters"],
  });

  const failOn = ["--fail-on", "data-loss,orphaned-data,workload-disrupted,access-widening"];
  function reviewWith(description: string | Buffer, steps: readonly object[], ...args: string[]) {
    return withDescription(description, (...flags) =>
      reviewOf(["-", ...failOn, ...flags, ...args], JSON.stringify({ steps })),
    );
  }
  /** Pastes the line that a failed review prints, and returns it. */
  async function paste(steps: readonly object[], description = ""): Promise<string> {
    const first = await reviewWith(description, steps);
    assert.equal(first.code, 1, first.out);
    const line = printedLine(first.out);
    const second = await reviewWith(line, steps);
    assert.equal(second.code, 0, second.out);
    return line;
  }

  for (const field of ["bucketId", "deploymentId"]) {
    it(`prints an entry for one key that accepts nothing else, with ${field}`, async () => {
      const web = widenedOn("photos", "web", field);
      const line = await paste([web]);
      assert.equal(line, "Allow: access-widening:access/photos/web");
      const others = [
        widenedOn("photos", "partner", field),
        widenedOn("scans", "web", field),
        published("photos"),
        published("web"),
      ];
      for (const other of others) assert.equal((await reviewWith(line, [other])).code, 1);
      const both = [web, widenedOn("photos", "partner", field)];
      assert.equal(await paste(both, line), `${line}, access-widening:access/photos/partner`);
      for (const name of ["photos", "access-widening:photos"])
        assert.equal((await reviewWith("", both, "--allow", name)).code, 0);
      assert.equal((await reviewWith("", [web], "--allow", "access/photos/web")).code, 0);
    });
  }

  it("tells apart two accesses of one name on one bucket", async () => {
    const web = widenedOn("photos", "web");
    const twin = JSON.parse(
      JSON.stringify(web).replaceAll(`::${access}::`, `::my:Team$${access}::`),
    ) as object;
    const entries = (await paste([web, twin], "Allow: access-widening:access/photos/web"))
      .slice(7)
      .split(", ");
    assert.equal(new Set(entries).size, 2);
    const ambiguous = await reviewWith("", [web, twin], "--allow", "access/photos/web");
    for (const entry of entries) {
      assert.ok((ambiguous.out + ambiguous.err).includes(entry));
      assert.equal((await reviewWith(`Allow: ${entry}`, [web, twin])).code, 1);
    }
  });

  it("prints the manual's line, and lists the findings that it accepts first and in full", async () => {
    const steps = [deleted("photos-3f9a"), widenedOn("uploads-81c2", "web")];
    const [line = ""] = new Page("docs/ci.md").blocks("text");
    assert.equal(await paste(steps), line.trim());
    const findings = (await reviewWith("", steps)).out
      .split("\n")
      .filter((each) => each.includes("Reason: "));
    const { out } = await reviewWith(line, [...steps, deleted("logs")]);
    assert.deepEqual(out.split("\n\n").slice(0, 5), [
      "## Accepted: data loss",
      findings[0],
      "## Accepted: wider access",
      findings[1],
      "**Storage review failed:** data loss.",
    ]);
  });

  it("accepts neither another category of the object nor another object", async () => {
    for (const other of [retained("a"), published("a"), deleted("ab"), deleted("A")])
      assert.equal((await reviewWith("Allow: data-loss:a", [other])).code, 1);
  });

  it("repeats the accepted findings in the new line, except those of --allow", async () => {
    const steps = [deleted("a"), deleted("b")];
    assert.equal(await paste(steps, "Allow: data-loss:a, data-loss:c"), "Allow: data-loss:a, data-loss:b");
    assert.equal(printedLine((await reviewWith("", steps, "--allow", "a")).out), "Allow: data-loss:b");
    assert.equal((await reviewWith("Allow: data-loss:b", steps, "--allow", "a")).code, 0);
  });

  it("names an entry that accepts nothing, but only if the review fails", async () => {
    const line = "Allow: data-loss:a, data-loss:fotos";
    const failed = await reviewWith(line, [deleted("a"), deleted("photos")]);
    assert.match(failed.out, /Nothing is accepted for "data-loss:fotos"\./);
    assert.doesNotMatch((await reviewWith(line, [deleted("a")])).out, /Nothing|Allow/);
  });

  it("qualifies a name that several objects have, so that each entry accepts one of them", async () => {
    for (const [steps, expected] of [
      [[deleted("a", "one"), deleted("a", "two")], "data-loss:a@one, data-loss:a@two"],
      [[deleted("a", "one"), deleted("a", "[secret]")], "data-loss:a@one, data-loss:a@%28secret%20driver%29"],
      [
        [published("a"), widened("a")],
        "access-widening:account/a@db.example.com, access-widening:data/a@db.example.com",
      ],
    ] as const) {
      const entries = (await paste(steps)).slice("Allow: ".length).split(", ");
      assert.deepEqual(entries.sort(), expected.split(", ").sort());
      for (const entry of entries) assert.equal((await reviewWith(`Allow: ${entry}`, steps)).code, 1);
    }
  });

  it("shares those names with --allow, whose message suggests them", async () => {
    const steps = [published("a"), widened("a")];
    const { err } = await reviewWith("", steps, "--allow", "a");
    const [, suggested = ""] = /Use one of: (.*)/.exec(err) ?? [];
    assert.equal((await reviewWith("", steps, "--allow", suggested)).code, 0, err);
  });

  it("prints a line that works for any name, and that Markdown, shells and GitLab leave alone", async () => {
    const names = [
      "a b,c",
      "`@all`",
      "<!--",
      "$TOKEN",
      "50%25",
      "büro 🪣",
      "a\nb",
      "\u202e",
      "*a*",
      "a\\_b",
      "a:",
    ];
    for (const name of names) assert.match(await paste([deleted(name)]), /^Allow: data-loss:[\w%:-]+$/);
    await fc.assert(
      fc.property(fc.array(fc.string({ unit: "binary", minLength: 1 }), { minLength: 1 }), (some) => {
        const entries = some.map((name) => `data-loss:${name}`);
        assert.deepEqual(readDescription(allowLine(entries)), { entries });
      }),
    );
  });

  it("reads the line as people save and paste it", async () => {
    const line = "Allow: data-loss:shop_orders, access-widening:web";
    for (const description of [
      `${line}\r\n\r\nThe data has moved.`,
      `${line}\rThe data has moved.`,
      `\ufeff${line}`,
      Buffer.from(`\ufeff${line}\r\n`, "utf16le"),
      `\n  ${line}, \t`,
      `\`${line}\``,
      `\`\`\`text\r\n${line}\r\n\`\`\``,
      "**Allow:** `data-loss:shop\\_orders`,\u00a0`access-widening:web`",
      "allow:data-loss:shop_orders access-widening:web",
      `${line}\n${"More text. ".repeat(100_000)}`,
    ]) {
      const { code } = await reviewWith(description, [deleted("shop_orders"), widened("web")]);
      assert.equal(code, 0, JSON.stringify(description.slice(0, 80)));
    }
  });

  it("ignores a line that reviewers may not see, and ordinary text", async () => {
    const line = "Allow: data-loss:a";
    for (const description of [
      "",
      "Allow uploads: a",
      "Allowed: a",
      "Allow deletion of old photos",
      `Text\n${line}`,
      `\`\`\`${line}\n\`\`\``,
      `* \`\`\`${line}`,
      `<!--\n${line}\n-->`,
      `\`\`\`mermaid\n${line}\n\`\`\``,
    ]) {
      const { code, out } = await reviewWith(description, [deleted("a")]);
      assert.deepEqual([code, out.includes("cannot be read")], [1, false], description);
    }
  });

  it("says why a line cannot be read, accepts nothing, and fails no harmless change", async () => {
    for (const [description, reason] of [
      ["Allow:\ndata-loss:a", /It names nothing/],
      ["Allow: a", /"a" does not start with a category/],
      ["Allow: data-loss:a, data-los:b", /"data-los:b" does not start with a category/],
      ["Allow: data-loss: a", /"data-loss:" has no name/],
      ["Allow: data-loss:a (moved)", /It contains "\("\. Move any other text.*%28/],
      ["Allow: data-loss:b <!-- data-loss:a -->", /It contains "\\<"/],
      ["Allow: data-loss:a\u200b", /It contains ".*u\{200b\}"/],
      ["Allow deletion: a", /It must start with "Allow:", followed by entries/],
      ["data-loss:a", /It must start with "Allow:"/],
    ] as const) {
      const [risky, harmless] = [
        await reviewWith(description, [deleted("a")]),
        await reviewWith(description, []),
      ];
      assert.deepEqual([risky.code, harmless.code], [1, 0], description);
      for (const { out } of [risky, harmless]) assert.match(out, reason);
    }
  });

  it("keeps what it quotes short, and as text", async () => {
    const { out } = await reviewWith("Allow: data-loss:@all, data-loss:%0A%1B%5B2J%3Cb%3E%0A::error::x", [
      deleted("a"),
    ]);
    assert.ok(out.includes('"data-loss:@<!-- -->all", "data-loss: \\\\u{1b}\\[2J\\<b\\> ::error::x"'), out);
    const many = Array.from({ length: 5000 }, (_, index) => `data-loss:${"x".repeat(100)}${index}`);
    const long = await reviewWith(`Allow: ${many.join()}`, [deleted("a")]);
    assert.match(long.out, /and 4995 more/);
    assert.ok(long.out.length < 2000, long.out);
  });

  it("keeps the output of --json, and prints the line as a message", async () => {
    const steps = [deleted("a")];
    const { code, out, err } = await reviewWith("Allow: a", steps, "--json");
    assert.deepEqual([code, out], [1, (await reviewOf(["-", "--json"], JSON.stringify({ steps }))).out]);
    assert.match(err, /cannot be read[^]*\nAllow: data-loss:a\n$/);
  });

  it("rejects a missing or oversized file", async () => {
    const missing = await reviewOf(["-", "--description", `${__dirname}/none`], "{}");
    const huge = await reviewWith(Buffer.alloc(5 * 1024 * 1024, "a"), []);
    assert.deepEqual([missing.code, huge.code], [3, 3]);
    assert.match(missing.err + huge.err, /none cannot be read[^]*exceeds the size limit of 4 MiB/);
  });
});
