import assert from "node:assert/strict";
import * as fc from "fast-check";
import { assertCode } from "../../support/errors";
import { useMemoryStack } from "../../support/memory-stack";
import { programWith } from "../../support/programs/every-model";
import { expiringObjects, seedObjects } from "../../support/sequences/stores/test-store";

/** How the program gives an input. */
type Form = "narrow" | "narrow output" | "none" | "none output" | "omitted" | "missing" | "unset";

/** The narrow value of each input, and its value for "none". */
const values = { prefix: ["data/", ""], allowDelete: [false, true], filter: ["tmp/", ""] } as const;
type Forms = Record<keyof typeof values, Form>;

const form = fc.constantFrom<Form>(
  "narrow",
  "narrow output",
  "none",
  "none output",
  "omitted",
  "missing",
  "unset",
);
const step = fc.record({
  input: fc.constantFrom("prefix", "allowDelete", "filter"),
  form,
  command: fc.constantFrom({}, { skipPreview: true }, { refresh: true }),
});

const isNarrow = (given: Form) => given.startsWith("narrow");

function programOf(forms: Forms, ruleId: number) {
  const valueOf = (input: keyof Forms) => {
    const given = forms[input];
    const value = values[input][isNarrow(given) ? 0 : 1];
    if (given === "omitted") return undefined;
    if (given === "unset") return { $unset: true };
    return given === "missing" ? { $output: null } : given.endsWith("output") ? { $output: value } : value;
  };
  const lifecycleRules = [{ id: `rule-${ruleId}`, expirationDays: 1, prefix: valueOf("filter") }];
  const [prefix, allowDelete] = [valueOf("prefix"), valueOf("allowDelete")];
  return programWith("app", { prefix, allowDelete, settings: { lifecycleRules } });
}

describe("generated sequences of limits that go missing, in memory", () => {
  const { store, secrets, up, failingUp } = useMemoryStack();

  /** Which limits the workload's key and its bucket have. */
  async function limitsInForce() {
    const secret = (await secrets()).get("staging/app") ?? {};
    const { BUCKET_NAME: bucket = "", AWS_ACCESS_KEY_ID: accessKeyId = "" } = secret;
    await store().seed(bucket);
    const key = { accessKeyId, secretAccessKey: secret["AWS_SECRET_ACCESS_KEY"] ?? "" };
    const rights = await store().rights(key, bucket);
    return {
      prefix: !rights.includes("outside"),
      allowDelete: !rights.includes("delete"),
      filter: expiringObjects(await store().view(bucket)).length < seedObjects.length,
    };
  }

  for (const seed of [1, 2, 3]) {
    it(`keep the limits of the last successful update, with seed ${seed}`, async () => {
      let deployed: Forms = { prefix: "narrow output", allowDelete: "narrow", filter: "narrow output" };
      let [forms, ruleId] = [deployed, 0];
      await up(programOf(forms, ruleId));
      for (const { input, form: next, command } of await fc.sample(step, { seed, numRuns: 12 })) {
        forms = { ...forms, [input]: next };
        const losesFilter = forms.filter === "unset" && isNarrow(deployed.filter);
        if (Object.values(forms).includes("missing") || losesFilter) {
          assertCode(await failingUp(programOf(forms, ruleId), command), "MissingOutput");
        } else {
          if (isNarrow(deployed.filter) && !isNarrow(forms.filter)) {
            assertCode(await failingUp(programOf(forms, ruleId), command), "DataProtected", "new id");
            assert.equal((await limitsInForce()).filter, true);
            ruleId++;
          }
          await up(programOf(forms, ruleId), command);
          deployed = forms;
        }
        const expected = Object.entries(deployed).map(([name, given]) => [name, isNarrow(given)]);
        assert.deepEqual(await limitsInForce(), Object.fromEntries(expected), JSON.stringify(forms));
      }
      await up(programOf(forms, ruleId), { command: "destroy", runProgram: true });
      assert.deepEqual(await store().accounts(), []);
    });
  }
});
