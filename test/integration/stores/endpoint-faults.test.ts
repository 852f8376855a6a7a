import assert from "node:assert/strict";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { directFetch } from "../../../tools/local/direct-fetch";
import { withFreePorts } from "../../../tools/local/free-ports";
import { startLocalStore } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { type FakeStore, startFakeStore, storeError } from "../../drivers/s3/support/fake-store";
import { LOOPBACK_CERTIFICATE } from "../../drivers/s3/support/loopback-certificate";
import { SmallStore } from "../../drivers/s3/support/small-store";
import { assertCode } from "../../support/errors";
import { failedResource, Lifecycle } from "../../support/lifecycle";
import { bucketProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

function create(store: object) {
  beginRun();
  const s3 = { accessKeyId: "administrator", secretAccessKey: "secret-of-admin", ...store };
  const driver = { s3, seed: "seed", contract: "cosi.v1alpha1", driverName: "s3.pulumi-cosi.dev" };
  return new Lifecycle(bucketProvider).create({ driver, logicalName: "scans", name: "scans" });
}

/** Asserts that the first attempt is the last, that its first line has the remedy, and that the state gets no bucket. */
async function assertFailsAtOnce(store: object, remedy: RegExp) {
  await assert.rejects(create(store), (error: Error) => {
    const [first = "", last = "", ...others] = error.message.split("\n");
    assertCode(first, "DriverCallFailed", remedy);
    assert.doesNotMatch(first, /may exist|Driver[A-Z]\w+Bucket|UNAVAILABLE|unix:|SSL routines/);
    assert.match(last, /^DriverCreateBucket: UNAVAILABLE \(1 attempt in /);
    assert.deepEqual(others, []);
    assert.ok(!(error instanceof FailedResourceError));
    return true;
  });
}

describe("a wrong store endpoint", function () {
  this.timeout(120_000);
  afterEach(closeConnections);

  describe("of MinIO", () => {
    let minio: LocalStore | undefined;
    let consoleUrl: string;

    before(async function () {
      const started = withFreePorts(1, ([port]) => {
        consoleUrl = `http://127.0.0.1:${port}`;
        const variables = { MINIO_BROWSER: "on", MINIO_CONSOLE_ADDRESS: new URL(consoleUrl).host };
        return startLocalStore("minio", undefined, undefined, variables);
      });
      minio = await skipIfUnavailable(this, "minio", started);
      // The console listens after the API.
      while (!(await directFetch(consoleUrl).catch(() => undefined)))
        await new Promise((next) => setTimeout(next, 100));
    });
    after(() => minio?.stop());

    it("fails at once with https:// on the HTTP port", () =>
      assertFailsAtOnce(
        { endpoint: minio?.endpoint.replace("http:", "https:") },
        /does not use TLS; change the scheme of s3\.endpoint to http:/,
      ));

    for (const backend of [undefined, "s3"]) {
      it(`fails at once on the console's port, with the backend ${backend ?? "detected"}`, () =>
        assertFailsAtOnce(
          { endpoint: consoleUrl, backend },
          /is MinIO's console; set s3\.endpoint to the port/,
        ));
    }
  });

  describe("of a fake store", () => {
    let plain: FakeStore;
    let secure: FakeStore;
    let small: SmallStore;

    beforeEach(async () => {
      [plain, secure] = await Promise.all([startFakeStore(), startFakeStore(LOOPBACK_CERTIFICATE)]);
      small = new SmallStore();
      plain.answer = (request) => small.answer(request);
    });
    afterEach(() => Promise.all([plain.stop(), secure.stop()]));

    it("fails at once with a self-signed certificate", () =>
      assertFailsAtOnce(
        { endpoint: secure.endpoint },
        /certificate of https:\S+ is not trusted .*set s3\.caFile/,
      ));

    it("fails at once with http:// on a TLS port", () => {
      plain.answer = () => ({ status: 400, body: "Client sent an HTTP request to an HTTPS server.\n" });
      return assertFailsAtOnce({ endpoint: plain.endpoint }, /change the scheme of s3\.endpoint to https:/);
    });

    for (const backend of [undefined, "s3"]) {
      it(`fails at once on a redirect to HTTPS, with the backend ${backend ?? "detected"}`, async () => {
        plain.answer = ({ url }) => ({ status: 308, headers: { location: secure.endpoint + url }, body: "" });
        const remedy = new RegExp(`redirects to ${secure.endpoint};.* in s3\\.endpoint`);
        await assertFailsAtOnce({ endpoint: plain.endpoint, backend }, remedy);
      });
    }

    it("fails at once on a redirect to a login page, unless only the admin paths have one", async () => {
      const login = { status: 302, headers: { location: `${secure.endpoint}/login?state=token` }, body: "" };
      plain.answer = () => login;
      await assertFailsAtOnce(
        { endpoint: plain.endpoint },
        /redirects to https:\S+\/login; set s3\.endpoint/,
      );
      plain.answer = (request) => (request.url.includes("/admin/") ? login : small.answer(request));
      await create({ endpoint: plain.endpoint });
      assert.ok(small.buckets.has("scans"));
    });

    it("names the input of the endpoint that is wrong", () =>
      assertFailsAtOnce(
        { endpoint: plain.endpoint, iamEndpoint: plain.endpoint.replace("http:", "https:") },
        /change the scheme of s3\.iamEndpoint/,
      ));

    it("keeps the bucket in the state if the fault begins after the store has created it", async () => {
      const wrongPort = storeError(400, "InvalidArgument", "S3 API Requests must be made to API port.");
      plain.answer = (request) => (small.buckets.has("scans") ? wrongPort : small.answer(request));
      const { message } = await failedResource(create({ endpoint: plain.endpoint, backend: "iam" }));
      assertCode(
        message,
        "DriverCallFailed",
        /console.*may exist.*\nDriverCreateBucket: UNAVAILABLE \(1 attempt/,
      );
    });

    it("is not assumed while the store is starting", async () => {
      const starting = [{ status: 404, body: "404 page not found\n" }, storeError(503, "ServiceUnavailable")];
      const answers = starting.flatMap((answer) => [answer, answer, answer, answer]);
      plain.answer = (request) => answers.shift() ?? small.answer(request);
      await create({ endpoint: plain.endpoint, backend: "iam" });
      assert.deepEqual([answers, [...small.buckets.keys()]], [[], ["scans"]]);
    });
  });
});
