import assert from "node:assert/strict";
import { readConformanceArguments } from "../../../cli/conformance/arguments";
import { Context } from "../../../cli/conformance/context";
import { runConformance } from "../../../cli/conformance/run";
import { UnsafeProbeError } from "../../../cli/conformance/unsafe-probes";
import {
  DriverCreateBucketRequest,
  DriverDeleteBucketRequest,
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { paths } from "../../support/cosi-v1alpha1";
import type { Fault } from "./support/memory-driver";
import { options } from "./support/options";
import type { ServedContract } from "./support/contract-messages";
import { line, TestedDriver } from "./support/tested-driver";

function idsOf(path: string, body: Uint8Array): string[] {
  if (path === paths.delete) return [DriverDeleteBucketRequest.decode(body).bucketId];
  if (path === paths.grant) {
    const { bucketId, name } = DriverGrantBucketAccessRequest.decode(body);
    return [bucketId, name];
  }
  if (path === paths.revoke) {
    const { bucketId, accountId } = DriverRevokeBucketAccessRequest.decode(body);
    return [bucketId, accountId];
  }
  return path === paths.create && DriverCreateBucketRequest.decode(body).name === "" ? [""] : [];
}

describe("conformance on a store that holds other data [GRPC-130]", function () {
  this.timeout(120_000);
  let tested: TestedDriver;
  let sent: string[];

  async function start(contract: ServedContract, faults: Fault[] = []): Promise<void> {
    tested = await TestedDriver.start(faults, undefined, { contract });
    sent = [];
    const answer = tested.driver.answer.bind(tested.driver);
    tested.driver.answer = (path, body) => {
      sent.push(...idsOf(path, body));
      return answer(path, body);
    };
  }
  const run = (...args: string[]) =>
    runConformance(readConformanceArguments(["--endpoint", tested.endpoint, ...args], {}).options);
  const foreignIds = () => sent.filter((id) => !/^cosi-conformance-[0-9a-f]{8}-[a-z0-9]{1,37}$/.test(id));

  afterEach(() => tested.stop());

  for (const [contract, id] of [
    ["cosi.v1alpha1", "GRPC-046"],
    ["deployment.v1alpha1", "DEP-043"],
  ] as const) {
    it(`names only its own resources by default and reports ${id} as skipped`, async () => {
      await start(contract);
      const report = await run("--contract", contract);
      assert.ok(sent.length > 100);
      assert.deepEqual(foreignIds(), []);
      assert.equal(line(report, id).status, "skipped");
      assert.match(line(report, id).reason ?? "", /--disposable-store/);
      assert.equal(report.compliant, true);
    });

    it(`sends empty ids for ${id} with --disposable-store`, async () => {
      await start(contract);
      assert.equal(line(await run("--contract", contract, "--disposable-store"), id).status, "pass");
      assert.ok(sent.includes(""));
    });
  }

  for (const fault of ["no bucket id", "no account id"] as const) {
    it(`sends no empty id back to a driver that returns ${fault}`, async () => {
      await start("cosi.v1alpha1", [fault]);
      await run();
      assert.deepEqual(foreignIds(), []);
    });
  }

  it("blocks a foreign id in any check", async () => {
    await start("cosi.v1alpha1");
    const context = new Context(
      options({ disposableStore: false }),
      tested.socket,
      undefined,
      new AbortController().signal,
    );
    const own = context.names.next();
    for (const id of ["", "photos", `${own}/..`, "cosi-conformance-00000000-1"]) {
      await assert.rejects(context.delete({ bucketId: id }), UnsafeProbeError);
      await assert.rejects(context.grant(context.accessFields(id)), UnsafeProbeError);
      await assert.rejects(context.revoke({ bucketId: own, accountId: id }), UnsafeProbeError);
    }
    assert.deepEqual(sent, []);
    assert.deepEqual(context.ledger.unconfirmedAccesses, []);
  });
});
