import assert from "node:assert/strict";
import { mock } from "node:test";
import { status } from "@grpc/grpc-js";
import {
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { bucketAccessKind } from "../../../../provider/plugin/kinds/access";
import { createProvider as controlledAccess } from "../../../../provider/resources/controller/bucket-access";
import { AccessStack } from "../../../support/access-stack";
import { answers, alwaysOkDriver, paths } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import type { Answer, FakeDriver } from "../../../support/fake-driver";
import { failedResource, Lifecycle, printed, wire } from "../../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";

const day = 86_400_000;

describe("a token with an expiry", () => {
  let driver: FakeDriver;
  let stack: AccessStack;
  /** The token of each account that the fake driver has not revoked. */
  let accounts: Map<string, { accessToken: string; expiryTs: string }>;
  let lifetime: number;
  let accountIdOf: (name: string) => string;
  /** Replaces a response. The grant has its effect anyway, and the revoke has none. */
  let faults: { grant?: Answer; revoke?: Answer };

  beforeEach(async () => {
    [accounts, lifetime, accountIdOf, faults] = [new Map<string, never>(), 3 * day, (name) => name, {}];
    driver = await alwaysOkDriver()
      .on(paths.grant, (body) => {
        const id = accountIdOf(DriverGrantBucketAccessRequest.decode(body).name);
        const expiryTs = new Date(Date.now() + lifetime).toISOString();
        const token = { accessToken: `sv=1&sig=token-${driver.calls.length}`, expiryTs };
        accounts.set(id, token);
        return faults.grant ?? answers.granted(id, token, "azure");
      })
      .on(paths.revoke, (body) => {
        if (faults.revoke === undefined)
          accounts.delete(DriverRevokeBucketAccessRequest.decode(body).accountId);
        return faults.revoke ?? answers.revoked();
      })
      .start();
    const reference = driverReference(driver.endpoint, { retryBudgetSeconds: 0.05 });
    stack = new AccessStack({ driver: reference, logicalName: "rw", bucketName: "b1", bucketId: "b1" });
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  const tokens = () => [...accounts.values()].map(({ accessToken }) => accessToken);

  async function hasChanges(): Promise<boolean | undefined> {
    let changes: boolean | undefined;
    stack.warnings = await printed(async () => (changes = await stack.hasChanges()));
    return changes;
  }

  /** Makes the stored token older, without changing its expiry. */
  function grantedDaysAgo(days: number): void {
    stack.outputs["grantedAt"] = new Date(Date.now() - days * day).toISOString();
  }

  /** Leaves a valid token that is due, and a driver that issues longer ones. */
  async function due(): Promise<unknown> {
    await stack.up();
    grantedDaysAgo(6.1);
    lifetime = 9 * day;
    return stack.outputs["accessToken"];
  }

  it("says when its renewal became due, because an older plan lacks it", async () => {
    await due();
    const lines: string[] = [];
    beginRun();
    const restore = mock.method(process.stdout, "write", (line: string) => lines.push(line) > 0);
    await stack.hasChanges().finally(() => {
      restore.mock.restore();
    });
    assert.match(lines.join(), /The renewal of access .* became due at .* save a new plan/);
  });

  it("is renewed in the last third of its lifetime, and stays valid for workloads that still have it", async () => {
    const old = await due();
    grantedDaysAgo(5.9);
    assert.deepEqual([await hasChanges(), stack.warnings], [false, []]);
    grantedDaysAgo(6.1);
    assert.equal(await hasChanges(), true);
    assertCode(stack.warnings.join(), "TokenExpiring", `expires at ${String(stack.outputs["expiry"])}`);

    const { checksum } = stack.outputs;
    await stack.up();
    assert.deepEqual(tokens(), [old, stack.outputs["accessToken"]]);
    assert.notEqual(stack.outputs["checksum"], checksum);
    await stack.refresh();
    assert.deepEqual([await hasChanges(), stack.warnings], [false, []]);
    await stack.destroy();
    assert.deepEqual(tokens(), []);
  });

  it("is unknown in the plugin's preview once it is due", async () => {
    await stack.up();
    const unchanged = () => bucketAccessKind.unchangedOutputs(stack.outputs, stack.outputs);
    assert.ok(unchanged().includes("accessToken"));
    grantedDaysAgo(7);
    assert.deepEqual(unchanged(), []);
  });

  it("causes only a warning in controller mode", async () => {
    beginRun();
    const access = new Lifecycle(controlledAccess(ctx));
    const spec = { bucketClaimName: "photos", bucketAccessClassName: "keys", credentialsSecretName: "creds" };
    const program = {
      mode: "controller",
      resource: "rw",
      namespace: "shop",
      name: "rw",
      claimUid: "1",
      spec,
    };
    const { inputs } = await access.check({}, { ...program, kubernetes: { stackId: "s" } });
    const state = { ...inputs, uid: "2", credentials: { expiry: "2020-01-01T00:00:00Z" }, schemaVersion: 1 };
    const warnings = await printed(async () => {
      assert.equal((await access.diff(state, inputs)).changes, false);
    });
    assertCode(warnings.join(), "TokenExpiring", "shop/rw", "expired at 2020-01-01", "rotation.trigger");
  });

  it("has both accounts revoked by a rotation", async () => {
    await due();
    await stack.up();
    await stack.up({ rotation: { trigger: 1 } });
    assert.deepEqual(tokens(), [stack.outputs["accessToken"]]);
  });

  for (const [end, finish] of Object.entries({
    "the overlap": () => stack.up({ rotation: { trigger: 1, overlapHours: 0 } }),
    "another rotation": () => stack.up({ rotation: { trigger: 2, overlapHours: 0 } }),
    "the access": () => stack.destroy(),
  })) {
    it(`waits with its successor for the overlap of a rotation, and ends with ${end} [DATA-015]`, async () => {
      await due();
      await stack.up();
      const earlier = tokens();
      await stack.up({ rotation: { trigger: 1, overlapHours: 24 } });
      await stack.refresh();
      assert.deepEqual(tokens(), [...earlier, stack.outputs["accessToken"]]);
      await finish();
      assert.deepEqual(tokens(), end === "the access" ? [] : [stack.outputs["accessToken"]]);
    });
  }

  it("is revoked after the new grant if it has expired, and later if that fails", async () => {
    lifetime = -day;
    await stack.up();
    assertCode(stack.warnings.join(), "TokenExpiring", "expired at");
    [lifetime, faults.revoke] = [day, { code: status.PERMISSION_DENIED, message: "no" }];
    await stack.up();
    assert.match(stack.warnings.join(), /expired account rw-\w+ was not revoked/);
    assert.equal(accounts.size, 2);
    faults = {};
    await stack.up({ revokeNotFound: "ignore" });
    assert.deepEqual(tokens(), [stack.outputs["accessToken"]]);
  });

  for (const [what, always] of Object.entries({ expired: -day, short: 1 })) {
    it(`is requested only once more from a driver whose tokens are always ${what}`, async () => {
      lifetime = always;
      for (let run = 0; run < 4; run++) await stack.up();
      assert.equal(driver.bodies("DriverGrantBucketAccess").length, 2);
      assert.equal(await hasChanges(), false);
      assertCode(stack.warnings.join(), "TokenExpiring", "not renewed", "rotation.trigger");
    });
  }

  it("is not exchanged for one that expires earlier", async () => {
    const old = await due();
    lifetime = -day;
    await stack.up();
    assert.deepEqual([stack.outputs["accessToken"], tokens()], [old, [old]]);
    assert.equal(await hasChanges(), false);
  });

  it("is not revoked if the driver has one account for all names", async () => {
    [accountIdOf, lifetime] = [() => "shared", -day];
    await stack.up();
    faults.grant = answers.granted("shared", {}, "azure");
    await printed(() => assert.rejects(stack.up(), /UnusableCredentials/));
    [lifetime, faults] = [day, {}];
    await stack.up();
    assert.deepEqual(tokens(), [stack.outputs["accessToken"]]);
    assert.deepEqual(driver.bodies("DriverRevokeBucketAccess"), []);
  });

  for (const next of ["up", "destroy"] as const) {
    it(`is kept if the response to the renewal is lost, and ${next} leaves no account behind`, async () => {
      const old = await due();
      faults.grant = { code: status.DEADLINE_EXCEEDED, message: "late" };
      stack.outputs = wire((await failedResource(stack.up())).properties);
      assert.equal(stack.outputs["accessToken"], old);
      faults = {};
      if (next === "up") await stack.up();
      assert.equal(accounts.size, 2);
      await stack.destroy();
      assert.deepEqual(tokens(), []);
    });
  }

  it("requests the same account after a killed renewal", async () => {
    await due();
    const before = stack.outputs;
    await stack.up();
    stack.outputs = before;
    await stack.up();
    assert.equal(accounts.size, 2);
  });
});
