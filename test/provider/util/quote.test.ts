import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { command } from "../../../provider/util/quote";

const names = [
  ...["", "plain", "a b", "'", "''", "'a'", "a'", 'it\'s "x"', "a\nb", "\\", "\\'", "é 桶"],
  ...[
    "$HOME",
    "$(echo x)",
    "`echo x`",
    "a;echo x",
    "a|b&",
    "<a>",
    "*",
    "?",
    "[a]",
    "{a,b}",
    "~",
    "#a",
    "!a",
    "a=b",
  ],
  "urn:pulumi:dev::shop::cosi:index:AppBucket$pulumi-nodejs:dynamic/cosi:Bucket::photos",
];

describe("a command in a message", () => {
  for (const shell of ["sh", "bash"]) {
    it(`passes each value as one unchanged argument in ${shell}`, () => {
      const script = names.map((name) => command`printf '%s\\0' ${name}`.slice(1, -1)).join("\n");
      assert.deepEqual(execFileSync(shell, ["-c", script], { encoding: "utf8" }).split("\0"), [...names, ""]);
    });
  }
});
