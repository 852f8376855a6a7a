import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { DriverCreateBucketRequest } from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { createSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import { secretOutput } from "../../../../provider/util/values";
import { modelName } from "../../../../provider/models/objectbucket/kinds";
import { alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { kubeconfigOf } from "../../../support/kubeconfig";
import { failedResource, Lifecycle, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { bucketProvider as provider } from "../../../support/providers";

const bucket = new Lifecycle(provider);
const claim = { namespace: "shop", name: "photos", uid: "uid-1" };

/** An API server that serves the claim or rejects every request. */
class ClaimServer {
  refuses = false;
  readonly #server: Server = createServer((request, response) => {
    request.resume();
    const metadata = { ...claim, annotations: { [createSentAnnotation]: "sent" } };
    response
      .writeHead(this.refuses ? 403 : 200, { "Content-Type": "application/json" })
      .end(JSON.stringify(this.refuses ? { kind: "Status", reason: "Forbidden" } : { metadata }));
  });

  /** @returns A kubeconfig for the server. */
  async start(): Promise<string> {
    this.#server.listen(0, "127.0.0.1");
    await once(this.#server, "listening");
    const address = this.#server.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    return kubeconfigOf({ server: `http://127.0.0.1:${port}`, "insecure-skip-tls-verify": true });
  }

  stop(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}

describe("resent parameters, when writing the objects fails first", () => {
  let driver: FakeDriver;
  let server: ClaimServer;
  let inputs: (tier: string, changes?: Properties) => Properties;
  /** The bucket's stored state, with tier 1 parameters. */
  let recorded: Properties;

  beforeEach(async () => {
    beginRun();
    driver = await alwaysOkDriver().start();
    server = new ClaimServer();
    const kubeconfig = await server.start();
    inputs = (tier, changes = {}) => ({
      driver: driverReference(driver.endpoint),
      logicalName: "photos",
      name: "bucket-uid-1",
      parameters: { tier },
      parametersChange: "resend",
      objects: {
        model: modelName,
        kubernetes: { kubeconfig },
        owner: "organization/shop/test",
        claim,
        bucket: { name: "obc-shop-photos", uid: "" },
      },
      ...changes,
    });
    const { inputs: checked } = await bucket.check({}, inputs("1"));
    const created = { bucketId: "bucket-uid-1", bucketInfo: null, adopted: false };
    recorded = { ...checked, ...created, drift: null, lostClaim: null, schemaVersion: 1 };
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
    server.stop();
  });

  /** The state after an update that cannot write its objects. */
  async function failed(olds: Properties, news: Properties): Promise<Properties> {
    beginRun();
    server.refuses = true;
    const failure = await failedResource(bucket.update(olds, news));
    server.refuses = false;
    assertCode(
      failure.message,
      "KubernetesRejected",
      "bucket bucket-uid-1 ",
      "in the state",
      "not be written",
    );
    assert.deepEqual(sent(), []);
    return wire(failure.properties);
  }

  /** Runs the next up, which updates a failed resource regardless of `diff`. @returns The new state. */
  async function nextUp(olds: Properties, news: Properties): Promise<Properties> {
    beginRun();
    const { inputs: checked } = await bucket.check(olds, news);
    assert.deepEqual((await bucket.diff(olds, checked)).replaces, []);
    return bucket.update(olds, news);
  }

  const sent = (): (string | undefined)[] =>
    driver
      .bodies("DriverCreateBucket")
      .map((body) => DriverCreateBucketRequest.decode(Buffer.from(body, "hex")).parameters.get("tier"));

  it("are sent by the next up and not stored until then [OBC-076] [GRPC-034]", async () => {
    const olds = await failed(recorded, inputs("2"));
    assert.deepEqual(olds["parameters"], { tier: "1" });
    const outputs = await nextUp(olds, inputs("2"));
    assert.deepEqual(sent(), ["2"]);
    assert.deepEqual(outputs["parameters"], { tier: "2" });
    assert.equal(outputs["parametersUnsettled"], undefined);
  });

  it("are sent if an earlier run left the driver's parameters uncertain [OBC-076]", async () => {
    const unsettled = { ...recorded, parametersUnsettled: true };
    for (const tier of ["1", "2"]) {
      driver.calls.length = 0;
      const olds = await failed(unsettled, inputs(tier));
      assert.deepEqual([olds["parameters"], olds["parametersUnsettled"]], [{ tier: "1" }, true]);
      await nextUp(olds, inputs(tier));
      assert.deepEqual(sent(), [tier]);
    }
  });

  it("are not sent if the change is reverted first", async () => {
    await nextUp(await failed(recorded, inputs("2")), inputs("1"));
    assert.deepEqual(sent(), []);
  });

  it("keep their secret flag", async () => {
    const secret = { ...recorded, secretParameters: true };
    server.refuses = true;
    beginRun();
    const { properties } = await failedResource(bucket.update(secret, inputs("2")));
    assert.deepEqual(properties["parameters"], { tier: secretOutput("1") });
  });
});
