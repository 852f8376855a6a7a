import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { DriverGrantBucketAccessRequest } from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import type { DriverReference } from "../../../../provider/driver/reference";
import { answers, alwaysOkDriver, paths } from "../../../support/cosi-v1alpha1";
import type { Answer, FakeDriver } from "../../../support/fake-driver";
import { Lifecycle } from "../../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference, quickSettings } from "../../../support/settings";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../../support/providers";

describe("Drivers that share an endpoint, one through COSI_ENDPOINT", () => {
  const bucket = new Lifecycle(bucketProvider);
  const access = new Lifecycle(accessProvider);
  let driver: FakeDriver;

  beforeEach(async () => {
    beginRun();
    driver = alwaysOkDriver();
    const slowly = async (answer: Answer): Promise<Answer> => {
      await sleep(20);
      return answer;
    };
    driver.on(paths.create, () => slowly(answers.created("b1")));
    driver.on(paths.grant, (body) =>
      slowly(answers.granted(DriverGrantBucketAccessRequest.decode(body).name)),
    );
    await driver.start();
    process.env["COSI_ENDPOINT"] = driver.endpoint;
  });

  afterEach(async () => {
    delete process.env["COSI_ENDPOINT"];
    await closeConnections();
    driver.stop();
  });

  const inFlight = (rpc: string): number[] =>
    driver.calls.filter(({ path }) => path === rpc).map((call) => call.inFlight);
  const referencesWith = (written: Partial<DriverReference>): DriverReference[] => {
    const inherited = driverReference(driver.endpoint, { seed: "ab".repeat(16) });
    delete inherited.endpoint;
    return [driverReference(driver.endpoint, written), inherited];
  };

  it("have one call in flight for a bucket [GRPC-037]", async () => {
    await Promise.all(
      referencesWith({ callTimeoutSeconds: 4 }).map((reference, n) =>
        access.create({ driver: reference, logicalName: `a${n}`, bucketName: "photos", bucketId: "photos" }),
      ),
    );
    assert.deepEqual(inFlight(paths.grant), [1, 1]);
  });

  it("have no more calls in flight than the smaller maxConcurrentCalls", async () => {
    const [written, inherited] = referencesWith({ maxConcurrentCalls: 1 });
    await bucket.create({ driver: written, logicalName: "first" });
    await Promise.all(
      Array.from({ length: 6 }, (_, n) => bucket.create({ driver: inherited, logicalName: `b${n}` })),
    );
    assert.deepEqual(inFlight(paths.create), Array<number>(7).fill(1));
  });
});

describe("a call that waits for a slot", () => {
  it("runs in its own caller's context, which holds the expected store, also after a failure", async () => {
    beginRun();
    const context = new AsyncLocalStorage<number>();
    const limited = { ...quickSettings("unix:///run/cosi/cosi.sock"), maxConcurrentCalls: 1 };
    const seen: unknown[] = [];
    const attempt = async () => {
      seen.push(context.getStore());
      await sleep(1);
      throw new Error("failed");
    };
    const call = () =>
      ctx.connections.withBucketLock(limited, String(Number(context.getStore()) % 2), () =>
        ctx.connections.withCallSlot(limited, attempt),
      );
    await Promise.allSettled([1, 2, 3, 4].map((caller) => context.run(caller, call)));
    assert.deepEqual(seen, [1, 2, 3, 4]);
  });
});
