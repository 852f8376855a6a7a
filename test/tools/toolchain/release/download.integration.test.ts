import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import type { Tool } from "../../../../tools/toolchain/tool";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { partialSize, publish, sourceUnderTest } from "../../fixtures/fake-release";
import { RecordingProxy } from "../../fixtures/recording-proxy";
import {
  answer,
  cutOff,
  ReleaseServer,
  reset,
  runningServer,
  sendWhole,
  type Fault,
} from "../../fixtures/release-server";
import { temporaryFolder } from "../../fixtures/temporary-folder";

const ARCHIVE = "/fake/v1.2.3/fake.tar.gz";
const SUMS = "/fake/v1.2.3/SHA256SUMS";
const PART = 60_000;

describe("downloading a release with curl", () => {
  const folder = temporaryFolder();
  const server = runningServer();
  const cut = cutOff(PART, () => partialSize(folder()));
  const ranges = () =>
    server()
      .seen(ARCHIVE)
      .map(({ headers }) => headers.range);
  const outcome = async (tool: Tool, environment = {}) => {
    const found = await sourceUnderTest(folder(), environment).find(tool);
    return found.path === undefined ? found.reason : "downloaded";
  };

  it("resumes after a broken connection, also in a later run", async () => {
    const { tool } = await publish(server());
    server().fail(ARCHIVE, cut, answer(403));
    assert.match(await outcome(tool), /error: 403/);
    assert.equal(await outcome(tool), "downloaded");
    assert.deepEqual(ranges(), [undefined, `bytes=${PART}-`, `bytes=${PART}-`]);
  });

  it("restarts if the server cannot resume", async () => {
    const { tool } = await publish(server());
    server().fail(ARCHIVE, cut, sendWhole);
    assert.equal(await outcome(tool), "downloaded");
    assert.deepEqual(ranges(), [undefined, `bytes=${PART}-`, undefined]);
  });

  it("retries transient failures and follows redirects", async () => {
    const { tool } = await publish(server());
    server().fail(SUMS, answer(500), reset, answer(429), answer(302, { location: SUMS }));
    assert.equal(await outcome(tool), "downloaded");
  });

  it("gives up on a host after four attempts, for all tools", async () => {
    const { tool } = await publish(server());
    server().fail(SUMS, ...Array<Fault>(4).fill(answer(502)));
    const { find } = sourceUnderTest(folder());
    assert.equal((await find(tool)).path, undefined);
    assert.equal((await find({ ...tool, name: "another" })).path, undefined);
    assert.equal(server().requests.length, 4);
  });

  it("sends a mirror's password, does not print it, and does not retry a 404", async () => {
    const { tool } = await publish(server());
    const reason = await outcome(tool, {
      PULUMI_COSI_TOOLS_MIRROR: server().url.replace("//", "//me:hunter2@"),
    });
    assert.match(reason, /error: 404/);
    assert.doesNotMatch(reason, /hunter2/);
    assert.deepEqual(
      server().requests.map(({ headers }) => headers.authorization),
      [`Basic ${btoa("me:hunter2")}`],
    );
  });

  it("reports a missing curl", async () => {
    const { tool } = await publish(server());
    assert.equal(await outcome(tool, { PATH: folder() }), "cannot start curl");
  });

  it("uses HTTP_PROXY", async () => {
    const { tool } = await publish(server());
    const proxy = new RecordingProxy();
    await proxy.start();
    try {
      assert.equal(await outcome(tool, { HTTP_PROXY: proxy.url }), "downloaded");
      assert.deepEqual(proxy.requested, [`GET ${server().url}${SUMS}`, `GET ${server().url}${ARCHIVE}`]);
    } finally {
      await proxy.stop();
    }
  });

  it("verifies certificates with NODE_EXTRA_CA_CERTS and never downgrades to HTTP", async () => {
    const authority = new CertificateAuthority();
    const secure = new ReleaseServer(authority.issue(["127.0.0.1"]));
    await secure.start();
    try {
      const { tool } = await publish(secure);
      assert.match(await outcome(tool), /certificate/);
      const trusting = { NODE_EXTRA_CA_CERTS: join(folder(), "ca.pem") };
      await writeFile(trusting.NODE_EXTRA_CA_CERTS, authority.cert);
      secure.fail(ARCHIVE, answer(302, { location: server().url }));
      assert.match(await outcome(tool, trusting), /Protocol "http"/);
      assert.deepEqual(server().requests, []);
      assert.equal(await outcome(tool, trusting), "downloaded");
    } finally {
      await secure.stop();
    }
  });
});
