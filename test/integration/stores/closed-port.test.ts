import assert from "node:assert/strict";
import { freePorts } from "../../../tools/local/free-ports";
import { failedResource, Lifecycle } from "../../support/lifecycle";
import { bucketProvider, deploymentProvider } from "../../support/providers";
import { beginRun, closeConnections, ctx } from "../../support/run";

describe("a store whose port is closed", () => {
  afterEach(closeConnections);

  /** Returns the retry notices and the lines of the error. */
  async function create(provider: typeof bucketProvider | typeof deploymentProvider, settings: object) {
    beginRun();
    const notices: string[] = [];
    ctx.log.redirectProgress((line) => notices.push(line));
    const driver = { ...settings, seed: "seed", retryBudgetSeconds: 5 };
    const inputs = { driver, logicalName: "scans", name: "scans" };
    const { message } = await failedResource(new Lifecycle(provider).create(inputs));
    assert.doesNotMatch(message + notices.join(), /\.sock/);
    return { notice: notices[0] ?? "", lines: message.split("\n") };
  }

  for (const host of ["127.0.0.1", "localhost"]) {
    it(`starts the first notice and the error with the cause and the address, for ${host} [GRPC-062]`, async () => {
      const endpoint = `http://${host}:${(await freePorts(1)).join()}`;
      const { notice, lines } = await create(bucketProvider, {
        s3: { endpoint, accessKeyId: "administrator", secretAccessKey: "secret-of-admin" },
        contract: "cosi.v1alpha1",
        driverName: "s3.pulumi-cosi.dev",
      });
      const cause = `connection refused at ${endpoint} (ECONNREFUSED`;
      assert.ok(notice.slice(0, 80).startsWith(cause), notice);
      assert.match(
        notice,
        /\)\. Check that the store is running and reachable\. Retrying bucket scans \(DriverCreateBucket: UNAVAILABLE, attempt 1, /,
      );
      assert.ok(lines[0]?.startsWith(`[DriverCallFailed] ${cause}`), lines[0]);
      assert.match(
        lines.slice(1).join("\n"),
        /^DriverCreateBucket: UNAVAILABLE \(.*\) \[bucket scans, driver s3\.pulumi-cosi\.dev\]$/,
      );
    });
  }

  it("does the same for PostgreSQL", async () => {
    const [port] = await freePorts(1);
    const { notice, lines } = await create(deploymentProvider, {
      postgres: { host: "127.0.0.1", port, user: "administrator", password: "secret-of-admin" },
      contract: "deployment.v1alpha1",
      driverName: "postgres.pulumi-cosi.dev",
    });
    const cause = `connection refused at 127.0.0.1:${port} (ECONNREFUSED)`;
    assert.ok(notice.startsWith(cause), notice);
    assert.ok(lines[0]?.startsWith(`[DriverCallFailed] ${cause}`), lines[0]);
  });
});
