import assert from "node:assert/strict";
import { parseAllowed, withAllowed } from "../../../cli/status/allowed";
import type { AccessStatus, Finding } from "../../../cli/status/report";
import { runStatus } from "../../support/cli/status";

describe("status --allow", () => {
  const finding = (code: Finding["code"], name?: string) => ({ code, name, summary: "", message: "" });
  const access = (type: string, name: string, ...findings: object[]) =>
    ({ type, name, urn: `urn:${type}::${name}`, findings }) as unknown as AccessStatus;
  const accesses = [
    access(
      "AppBucket",
      "photos",
      finding("extra-group", "auditors"),
      finding("extra-group", "logs"),
      finding("overdue"),
    ),
    access("AppDatabase", "photos", finding("overdue")),
    access("AppBucket", "logs", finding("extra-group", "auditors"), finding("extra-policy", "auditors")),
  ];
  const allowedBy = (entry: string) =>
    withAllowed(accesses, [entry]).accesses.flatMap(({ type, name, findings, allowed }, index) => {
      assert.equal(findings.length + allowed.length, accesses[index]?.findings.length);
      return allowed.map((one) => `${one.name ?? one.code}@${type}/${name}`);
    });

  for (const [entry, expected] of Object.entries({
    "extra-group:auditors@photos": ["auditors@AppBucket/photos"],
    "extra-group:auditors": ["auditors@AppBucket/photos", "auditors@AppBucket/logs"],
    "extra-group:photos": ["auditors@AppBucket/photos", "logs@AppBucket/photos"],
    "overdue:AppDatabase/photos": ["overdue@AppDatabase/photos"],
    "extra-key:auditors": [],
    "extra-group:audit": [],
  })) {
    it(`accepts exactly what ${entry} names`, () => {
      assert.deepEqual(allowedBy(entry), expected);
    });
  }

  for (const entry of ["overdue:photos", "extra-group:logs"]) {
    it(`ignores the ambiguous ${entry}, and suggests entries that each accept one finding`, () => {
      assert.deepEqual(allowedBy(entry), []);
      const [problem = ""] = withAllowed(accesses, [entry]).problems;
      const suggested = parseAllowed([problem.split("Use one of: ")[1] ?? ""]);
      assert.deepEqual(
        suggested.map((one) => allowedBy(one).length),
        [1, 1],
      );
    });
  }

  it("splits a list before each code, and ignores an empty one", () => {
    assert.deepEqual(parseAllowed(["extra-group:the auditors, overdue:a,extra-key:b:swift", ""]), [
      "extra-group:the auditors",
      "overdue:a",
      "extra-key:b:swift",
    ]);
  });

  for (const entry of ["photos", "extra-groups:auditors", "overdue:"]) {
    it(`rejects ${entry}, and lists the codes`, async () => {
      const { code, err } = await runStatus([], "--offline", "--allow", entry);
      assert.equal(code, 2);
      assert.match(err, /<code>:<name>.*extra-group/s);
    });
  }
});
