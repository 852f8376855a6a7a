import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { storeCredentials, withEndpoint } from "../../../tools/local/example-store";
import { startLocalStore } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { reviewOf } from "../../support/cli/review";
import { Page, readFile } from "../../support/docs/page";
import { Cluster } from "../../support/kubernetes/cluster";
import { programWithTsNode } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

describe("the README's snippets", function () {
  this.timeout(300_000);
  const readme = new Page("README.md");
  const [program = ""] = readme.programs();
  const cleanups: (() => unknown)[] = [];
  let store: LocalStore;
  let cluster: Cluster;
  let stack: Stack;

  before(async () => {
    store = await startLocalStore("seaweedfs");
    cleanups.unshift(() => store.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanups.unshift(() => cluster.stop());
    const variables = { ...cluster.variables, ...storeCredentials(store), ...programWithTsNode };
    const [first = "", ...snippets] = readme.blocks("ts");
    stack = await Stack.create({ source: withEndpoint(first, store) + snippets.join("") }, variables);
    cleanups.unshift(() => stack.remove());
    await stack.up();
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  it("shows what kubectl prints for the claim", async function () {
    const kubectl = await skipIfUnavailable(this, "kubectl", provideTool("kubectl"));
    const { args, output } = readme.transcript("kubectl");
    const printed = execFileSync(kubectl.path, args, {
      env: { ...stack.environment.env, ...cluster.variables },
      encoding: "utf8",
    });
    const stable = (text: string) => text.replaceAll(/\d+s$/gm, "<age>");
    assert.equal(stable(printed), stable(output), printed);
  });

  it("quotes the pull-request job's comment on the removal of a bucket", async () => {
    stack.write(withEndpoint(program, store).replace(/^new cosi\.AppBucket\("invoices".*$/m, ""));
    const args = ["preview", "--json", "--show-replacement-steps", "--show-sames"];
    const preview = await stack.succeed(args, { STORE_ACCESS_KEY_ID: "", STORE_SECRET_ACCESS_KEY: "" });
    const [, failOn = ""] = /--fail-on (\S+)/.exec(readFile("examples/ci/github/preview.yml")) ?? [];
    const { code, out } = await reviewOf(
      ["-", "--fail-on", failOn],
      preview.replaceAll(store.endpoint, "https://s3.example.com"),
    );
    assert.equal(code, 1, out);
    const quoted = readme.text.match(/^>.*\n/gm) ?? assert.fail("the README quotes no comment");
    assert.ok(out.startsWith(quoted.join("").replaceAll(/^> ?/gm, "")), out);
  });
});
