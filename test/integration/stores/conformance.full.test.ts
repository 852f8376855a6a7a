import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { text } from "node:stream/consumers";
import type { Report } from "../../../cli/conformance/report";
import { STORE_NAMES } from "../../../tools/local/store";
import { driverEnvironment } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { inventory } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const COMMAND = [
  resolve(__dirname, "../../../dist/cli/main.js"),
  ...["conformance", "--json", "--check-credentials", "--idle", "0"],
  ...["--other-parameter", "emptyOnDelete=true", "--other-access-parameter", "accessMode=ro"],
  ...["--command", "cosi-driver-s3"],
];

describe("pulumi-cosi conformance --check-credentials", function () {
  this.timeout(300_000);

  // drivers/s3/conformance.full.test.ts runs more checks on SeaweedFS.
  for (const name of STORE_NAMES.filter((each) => each !== "seaweedfs")) {
    it(`on ${name}: passes and leaves nothing`, async function () {
      const store = await startStoreOrSkip(this, name);
      try {
        const admin = administratorOf(store);
        const before = await inventory(admin);
        const child = spawn(process.execPath, COMMAND, {
          stdio: ["ignore", "pipe", "pipe"],
          env: { PATH: process.env["PATH"], AWS_EC2_METADATA_DISABLED: "true", ...driverEnvironment(store) },
        });
        const [json, errors] = await Promise.all([
          text(child.stdout),
          text(child.stderr),
          once(child, "exit"),
        ]);
        assert.equal(errors, "");
        const { lines } = JSON.parse(json) as Report;
        assert.deepEqual(
          lines.filter(({ status }) => status === "fail"),
          [],
        );
        assert.equal(lines.find(({ id }) => id === "GRPC-077")?.status, "pass");
        assert.equal(child.exitCode, 0);
        assert.deepEqual(await inventory(admin), before);
      } finally {
        await store.stop();
      }
    });
  }
});
