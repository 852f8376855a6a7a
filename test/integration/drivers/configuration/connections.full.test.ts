import assert from "node:assert/strict";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { hasStackTrace, tracedRpcs } from "../../../support/programs/output";
import { quickProgram } from "../../../support/programs/program";
import { WatchedDriver } from "../../../support/drivers/watched-driver";
import { assertCode } from "../../../support/errors";
import { Stack } from "../../../support/stack";
import { TlsProxy } from "../../../support/tls-proxy";

const traced = { PULUMI_COSI_TRACE: "1" };
const calls = [
  "DriverGetInfo",
  "DriverCreateBucket",
  "DriverGrantBucketAccess",
  "DriverGetInfo",
  "DriverRevokeBucketAccess",
  "DriverDeleteBucket",
];

/** A bucket and an access. The environment specifies the driver connection. */
const program = `
import * as cosi from "pulumi-cosi";

const { CA, CERT, KEY } = process.env;
const driver = new cosi.Driver("store", { tls: { ca: CA, cert: CERT, key: KEY } });
const photos = new cosi.Bucket("photos", { driver, name: "photos", deletionPolicy: "Delete" });
const access = new cosi.BucketAccess("photos-rw", { bucket: photos, name: "photos-rw", parameters: { mode: "rw" } });
export const account = access.accountId;
`;

describe("driver connections", function () {
  this.timeout(300_000);

  describe("on the network, with mutual TLS and COSI_ENDPOINT", () => {
    const authority = new CertificateAuthority();
    const certificates = [authority.issue(["client"]), authority.issue(["client"])];
    let driver: WatchedDriver;
    let proxy: TlsProxy;
    let stack: Stack;
    /** Output by command name. */
    const printed: Record<string, string> = {};

    before(async () => {
      driver = await new WatchedDriver().start();
      const options = { ...authority.issue(["localhost"]), ca: authority.cert, requestCert: true };
      proxy = await new TlsProxy(driver.fake.socket, options).start();
      stack = await Stack.create({ source: program }, { ...quickProgram, ...traced });
    });
    after(async () => {
      await stack.remove();
      proxy.stop();
      driver.fake.stop();
    });

    /** The environment of a machine with the original or renewed client certificate. */
    const machine = (endpoint: string, renewal = 0): Record<string, string> => {
      const { cert, key } = certificates[renewal] ?? { cert: "", key: "" };
      return { COSI_ENDPOINT: endpoint, CA: authority.cert, CERT: cert, KEY: key };
    };

    it("up rejects an unknown CA without an RPC [GRPC-085]", async () => {
      const stranger = { ...machine(proxy.endpoint()), CA: new CertificateAuthority("another").cert };
      const text = await stack.fail(["up", "--yes", "--skip-preview"], stranger);
      assertCode(text, "DriverTlsFailed", /dns:\/\/\/localhost:\d+ was rejected/, "tls.caFile");
      assert.ok(!hasStackTrace(text));
      assert.deepEqual(driver.fake.calls, []);
      printed["the refusal"] = text;
    });

    it("up creates the bucket and access, with the endpoint's host as authority [GRPC-085] [GRPC-090]", async () => {
      // Pulumi's own calls go to 127.0.0.1, and would go to the proxy, too.
      const dead = "http://127.0.0.1:9";
      const proxies = { http_proxy: dead, https_proxy: dead, grpc_proxy: dead, no_proxy: "127.0.0.1" };
      printed["up"] = await stack.up({ ...machine(proxy.endpoint()), ...proxies });
      assert.deepEqual(driver.fake.paths(), calls.slice(0, 3));
      assert.deepEqual(new Set(driver.fake.calls.map((call) => call.authority)), new Set(["localhost"]));
      assert.match(printed["up"], new RegExp(`attempt 1 at ${proxy.endpoint()} `));
    });

    it("a preview is empty on every machine, whatever its COSI_ENDPOINT [GRPC-085]", async () => {
      assert.deepEqual(await stack.plannedSteps(machine("unix:///nowhere.sock")), []);
    });

    it("a renewed client certificate is an update with no call for bucket and access", async () => {
      const renewed = machine(proxy.endpoint(), 1);
      printed["the preview"] = await stack.succeed(["preview", "--diff"], renewed);
      assert.match(printed["the preview"], /~ 3 to update/);
      assert.doesNotMatch(printed["the preview"], /to replace|to create|to delete/);
      assert.match(printed["the preview"], /key\s*: \[secret\]/);
      driver.forget();
      printed["the update"] = await stack.up(renewed);
      assert.deepEqual(driver.fake.paths(), ["DriverGetInfo"]);
    });

    it("no line of the private key appears in the output or unencrypted in the state", async () => {
      const { text } = await stack.state();
      assert.ok(text.includes(JSON.stringify(authority.cert).slice(1, -1)), "a certificate is no secret");
      for (const { key } of certificates) {
        for (const line of key.trim().split("\n").slice(1, -1)) {
          for (const [place, searched] of Object.entries({ ...printed, state: text })) {
            assert.ok(!searched.includes(line), `a line of a private key in ${place}`);
          }
        }
      }
    });

    it("destroy, which runs no program, has all it needs in the state [GRPC-085]", async () => {
      driver.forget();
      const text = await stack.destroy({ COSI_ENDPOINT: proxy.endpoint() });
      assert.deepEqual(driver.fake.paths(), calls.slice(3));
      assert.deepEqual(tracedRpcs(text), calls.slice(3));
    });
  });
});
