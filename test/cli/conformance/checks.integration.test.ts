import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { checks, requirements } from "../../../cli/conformance/checks";
import type { Specification } from "../../../cli/conformance/requirements/requirement";
import type { Fault } from "./support/memory-driver";
import type { ServedContract } from "./support/contract-messages";
import { idsWith, TestedDriver } from "./support/tested-driver";

const root = join(__dirname, "..", "..", "..");

/** A contract under test and its driver requirements. */
interface Subject {
  readonly contract: ServedContract;
  readonly list: Specification;
  readonly document: string;
  readonly prefix: string;
  /** Requirement tags for test titles. */
  readonly runs: string;
  readonly judges: string;
}

const subjects: readonly Subject[] = [
  {
    contract: "cosi.v1alpha1",
    list: "cosi",
    document: "test/requirements/cosi-grpc-v1alpha1.md",
    prefix: "GRPC",
    runs: "[GRPC-128] [GRPC-129]",
    judges: "[GRPC-129]",
  },
  {
    contract: "deployment.v1alpha1",
    list: "deployment",
    document: "test/requirements/deployment-interface.md",
    prefix: "DEP",
    runs: "[DEP-090]",
    judges: "[DEP-090]",
  },
];

/** Expands a table cell such as `001, 018–020` to IDs. */
function idsOfCell(cell: string, prefix: string): string[] {
  return [...cell.matchAll(/(\d{3})(?:–(\d{3}))?/g)].flatMap(([, first = "", last = first]) =>
    Array.from(
      { length: Number(last) - Number(first) + 1 },
      (_, index) => `${prefix}-${String(Number(first) + index).padStart(3, "0")}`,
    ),
  );
}

/** Requirements that bind the shipped drivers by this package's decision, and are recommendations for others. */
const decisions = /^(GRPC-(022|027|033|077|080|100)|DEP-(023|026|032))$/;

function dutiesOf({ document, prefix }: Subject): { readonly id: string; readonly level: string }[] {
  const list = readFileSync(join(root, document), "utf8");
  const [, must = "", should = "", may = ""] = /^\| driver \| (.*?) \| (.*?) \|(.*?)\|$/m.exec(list) ?? [];
  return [
    ...idsOfCell(must, prefix).map((id) => ({ id, level: decisions.test(id) ? "SHOULD" : "MUST" })),
    ...idsOfCell(should, prefix).map((id) => ({ id, level: "SHOULD" })),
    ...idsOfCell(may, prefix).map((id) => ({ id, level: "MAY" })),
  ].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/**
 * Each fault and the requirements that it violates in each list, primary one first. Includes only violations observable
 * through RPCs or, if checked, the backend.
 */
const faults: readonly {
  readonly fault: Fault;
  readonly ids: Readonly<Partial<Record<Specification, readonly [string, ...string[]]>>>;
  readonly looks?: true;
  /** The lists in which the fault violates no MUST of the specification. */
  readonly warns?: readonly Specification[];
}[] = [
  {
    fault: "new key on each grant",
    warns: ["cosi", "deployment"],
    ids: { cosi: ["GRPC-025"], deployment: ["DEP-025"] },
    looks: true,
  },
  {
    fault: "ALREADY_EXISTS on an equal create",
    ids: {
      cosi: ["GRPC-019"],
      deployment: ["DEP-021"],
    },
  },
  {
    fault: "NOT_FOUND on a repeated delete",
    warns: ["cosi", "deployment"],
    ids: { cosi: ["GRPC-023"], deployment: ["DEP-024"] },
  },
  { fault: "revoke that does nothing", ids: { cosi: ["GRPC-026"], deployment: ["DEP-027"] } },
  {
    fault: "revoke that does nothing",
    ids: { cosi: ["GRPC-026"], deployment: ["DEP-027"] },
    looks: true,
  },
  {
    fault: "shared credentials",
    warns: ["deployment"],
    ids: { cosi: ["GRPC-024"], deployment: ["DEP-026"] },
  },
  {
    fault: "one password for all accounts",
    warns: ["deployment"],
    ids: { cosi: ["GRPC-024"], deployment: ["DEP-026"] },
  },
  {
    fault: "cuts names",
    ids: { cosi: ["GRPC-003", "GRPC-024"], deployment: ["DEP-001", "DEP-025"] },
  },
  { fault: "cuts names behind ids", ids: { cosi: ["GRPC-003"], deployment: ["DEP-001"] } },
  { fault: "no bucket id", ids: { cosi: ["GRPC-003"], deployment: ["DEP-001"] } },
  { fault: "no account id", ids: { cosi: ["GRPC-047"], deployment: ["DEP-044"] } },
  {
    fault: "empty message",
    ids: {
      cosi: ["GRPC-059"],
      deployment: ["DEP-052"],
    },
  },
  { fault: "status details", ids: { cosi: ["GRPC-060"], deployment: ["DEP-052"] } },
  { fault: "over-limit ids", ids: { cosi: ["GRPC-044", "GRPC-043"], deployment: ["DEP-041"] } },
  { fault: "an id for each create", ids: { cosi: ["GRPC-019"], deployment: ["DEP-021"] } },
  {
    fault: "unknown parameters are taken",
    warns: ["cosi", "deployment"],
    ids: { cosi: ["GRPC-033"], deployment: ["DEP-032"] },
  },
  { fault: "no name", ids: { cosi: ["GRPC-007"], deployment: ["DEP-007"] } },
  { fault: "grants on missing buckets", warns: ["cosi"], ids: { cosi: ["GRPC-077"] } },
  { fault: "delete of a bucket with objects", warns: ["cosi"], ids: { cosi: ["GRPC-077"] }, looks: true },
  {
    fault: "objects gone with a delete that is refused",
    warns: ["cosi"],
    ids: { cosi: ["GRPC-077"] },
    looks: true,
  },
  { fault: "secret keys with spaces", ids: { cosi: ["GRPC-081"], deployment: ["DEP-066"] } },
  {
    fault: "every type is granted",
    ids: { cosi: ["GRPC-006"], deployment: ["DEP-006"] },
  },
];

for (const subject of subjects) {
  const { contract, list, runs, judges } = subject;
  const start = (given: readonly Fault[] = []): Promise<TestedDriver> =>
    TestedDriver.start(given, undefined, { contract });

  describe(`conformance verdicts for ${contract}`, function () {
    this.timeout(120_000);

    it(`reports every driver requirement with its ID and level, and passes a correct driver ${runs}`, async () => {
      const tested = await start();
      try {
        const report = await tested.run(tested.credentialCheckOptions());
        assert.equal(report.contract, contract);
        assert.deepEqual(
          report.lines.map(({ id, level }) => ({ id, level })),
          dutiesOf(subject),
        );
        assert.deepEqual(idsWith(report, "fail"), []);
        assert.deepEqual(idsWith(report, "warning"), []);
        assert.ok(idsWith(report, "pass").length >= report.lines.length / 2);
        assert.equal(report.compliant, true);
        assert.deepEqual(report.leftovers, []);
        for (const { id, reason, status } of report.lines) {
          if (status === "skipped") assert.ok(reason, `${id} is skipped without a reason`);
        }
      } finally {
        await tested.stop();
      }
    });

    for (const { fault, ids, looks, warns = [] } of faults) {
      const broken = ids[list];
      if (broken === undefined) continue;
      const [id] = broken;
      const looking = looks === true ? ", looking at the backend" : "";
      it(`catches the fault "${fault}" under ${id}${looking} ${judges}`, async () => {
        const tested = await start([fault]);
        try {
          const report = await tested.run(looks === true ? tested.credentialCheckOptions() : {});
          const isWarning = warns.includes(list);
          assert.deepEqual(idsWith(report, "fail"), isWarning ? [] : [...broken].sort());
          assert.equal(idsWith(report, "warning").includes(id), isWarning);
          assert.equal(report.compliant, isWarning);
          const line = report.lines.find((entry) => entry.id === id);
          for (const problem of line?.problems ?? []) {
            assert.ok(problem.sent !== "" && problem.answered !== "" && problem.wanted !== "");
          }
          assert.ok((line?.problems.length ?? 0) > 0);
        } finally {
          await tested.stop();
        }
      });
    }

    const repeatedGrant = list === "cosi" ? "GRPC-025" : "DEP-025";
    it(`warns of a new key on each grant if it cannot check the backend ${judges}`, async () => {
      const tested = await start(["new key on each grant"]);
      try {
        const report = await tested.run();
        assert.deepEqual(idsWith(report, "warning"), [repeatedGrant]);
        assert.equal(report.compliant, true);
      } finally {
        await tested.stop();
      }
    });

    const revoke = list === "cosi" ? "GRPC-026" : "DEP-027";
    it(`only warns of a credential reissued after a revoke, and checks the backend if allowed ${judges}`, async () => {
      const tested = await start();
      tested.driver.derivesKeys = true;
      try {
        const blind = await tested.run();
        assert.deepEqual(idsWith(blind, "fail"), []);
        assert.deepEqual(idsWith(blind, "warning"), [revoke]);
        assert.equal(blind.compliant, true);
        const seeing = await tested.run(tested.credentialCheckOptions());
        assert.deepEqual(idsWith(seeing, "fail"), []);
        assert.deepEqual(idsWith(seeing, "warning"), []);
      } finally {
        await tested.stop();
      }
    });

    it(`accepts a backend that is slow to recognize a new key ${judges}`, async () => {
      const tested = await start();
      tested.store.keyDelayRequests = 1;
      try {
        const report = await tested.run(tested.credentialCheckOptions());
        assert.deepEqual(idsWith(report, "fail"), []);
        assert.deepEqual(idsWith(report, "warning"), []);
      } finally {
        await tested.stop();
      }
    });

    it(`evaluates driver messages before masking, so that a parameter value cannot hide a field name ${judges}`, async () => {
      const tested = await start();
      try {
        const values = [
          "name",
          tested.driver.names.idField,
          "account_id",
          "parameters",
          "authentication_type",
        ];
        for (const value of values) {
          const parameters = new Map([["class", value]]);
          const report = await tested.run({ parameters, accessParameters: parameters });
          assert.deepEqual(idsWith(report, "fail"), [], value);
        }
      } finally {
        await tested.stop();
      }
    });

    it("has a check for each requirement and a requirement for each check ID", () => {
      const judged = new Set(checks.flatMap(({ ids }) => ids[list] ?? []));
      assert.deepEqual(
        [...judged].sort(),
        requirements[list].map(({ id }) => id),
      );
    });
  });
}

describe("conformance verdicts", function () {
  this.timeout(120_000);

  it("uses the requested name if the ID is not a valid bucket name [GRPC-129]", async () => {
    const tested = await TestedDriver.start(["over-limit ids"]);
    try {
      const report = await tested.run({ checkCredentials: true, largeFields: true });
      const judged = report.lines.find(({ id }) => id === "GRPC-095");
      assert.equal(judged?.status, "pass", judged?.reason ?? "");
    } finally {
      await tested.stop();
    }
  });
});
