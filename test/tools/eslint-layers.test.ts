import assert from "node:assert/strict";
import { ESLint } from "eslint";

describe("the layer rule", () => {
  const eslint = new ESLint({
    ruleFilter: ({ ruleId }) => ruleId === "local/layers",
    overrideConfig: { languageOptions: { parserOptions: { project: false } } },
  });

  for (const [filePath, code, allowed] of [
    ["provider/run/a.ts", 'import { a } from "../kubernetes/client";', true],
    ["provider/kubernetes/a.ts", 'import type { A } from "../run/context";', false],
    ["provider/util/a.ts", 'export * from "../../components/secrets";', false],
    ["provider/driver/a.ts", 'void import("../plugin/main.js");', false],
    ["provider/models/deployment/a.ts", 'import { a } from "../claimed/model";', true],
    ["provider/models/deployment/a.ts", 'import { a } from "../objectbucket/kinds";', false],
    ["components/secrets/a.ts", 'import { a } from "../../provider/kubernetes/client";', false],
    ["drivers/s3/a.ts", 'import { a } from "../../provider/driver/settings";', false],
    ["policy/a.ts", 'import { a } from "../provider/resources/bucket/state";', false],
    ["cli/review/a.ts", 'import { a } from "../../provider/driver/settings";', false],
    ["cli/conformance/a.ts", 'import { a } from "../../provider/driver/settings";', true],
  ] as const) {
    it(`${allowed ? "allows" : "rejects"} in ${filePath}: ${code}`, async () => {
      const [result] = await eslint.lintText(code, { filePath });
      assert.deepEqual(
        result?.messages.map(({ ruleId }) => ruleId),
        allowed ? [] : ["local/layers"],
      );
    });
  }
});
