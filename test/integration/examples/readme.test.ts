import { storeCredentials, withEndpoint } from "../../../tools/local/example-store";
import { startLocalStore } from "../../../tools/local/store";
import { Page } from "../../support/docs/page";
import { assertPicture } from "../../support/docs/picture";
import { Cluster } from "../../support/kubernetes/cluster";
import { keyInSecret } from "../../support/packaging/readme-program";
import { programWithTsNode } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { assertWorks } from "../../support/stores/probes";

describe("the README's first program", function () {
  this.timeout(300_000);
  const cleanups: (() => unknown)[] = [];
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  it("creates what its picture shows on a new cluster, with a working key", async () => {
    const store = await startLocalStore("seaweedfs");
    cleanups.unshift(() => store.stop());
    const cluster = await Cluster.start({ controllerManager: false });
    cleanups.unshift(() => cluster.stop());
    const [program = ""] = new Page("README.md").blocks("ts");
    const variables = { ...cluster.variables, ...storeCredentials(store), ...programWithTsNode };
    const stack = await Stack.create({ source: withEndpoint(program, store) }, variables);
    cleanups.unshift(() => stack.remove());

    await stack.up();
    await assertWorks(await keyInSecret(cluster, "photos", "shop"));
    const state = (await stack.state()).text.replaceAll(store.endpoint, "https://s3.example.com");
    await assertPicture("app-bucket.svg", state, ["--access"]);
  });
});
