import * as fs from "node:fs";
import * as path from "node:path";
import { createRunFolder } from "../../../tools/local/run-folder";
// The leak check of the tests' own Stack would report the copy of each kubeconfig that @pulumi/kubernetes writes for Helm.
import { Stack } from "../../../tools/local/stack";
import { upgradesWithProvider } from "../../support/kubernetes/provider-upgrade";
import { useTwoClusters } from "../../support/kubernetes/two-clusters";
import { quickProgram } from "../../support/programs/program";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { Checkout } from "../support/checkout";
import { buildRelease } from "../support/release-build";

describe("a stack of release 0.8.0 whose provider has a kubeconfig object", function () {
  this.timeout(900_000);
  const stops: (() => Promise<void>)[] = [];
  let release: Checkout;

  before(async function () {
    const folder = await createRunFolder("releases");
    stops.unshift(folder.remove);
    release = await skipIfUnavailable(this, "0.8.0", buildRelease("0.8.0", folder.path));
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  upgradesWithProvider(
    useTwoClusters(),
    async () => {
      const stack = await Stack.create({ source: "" }, quickProgram);
      stops.unshift(() => stack.remove());
      return async ({ start, body, variables, isReleased, refresh, isSerial }) => {
        const link = path.join(stack.folder, "node_modules");
        fs.unlinkSync(link);
        fs.symlinkSync(path.join((isReleased ? release : Checkout.current).root, "node_modules"), link);
        stack.write(start + body);
        const flags = [...(isReleased ? ["--skip-preview"] : []), ...(refresh ? ["--refresh"] : [])];
        if (isSerial) flags.push("--parallel", "1");
        const { code, text } = await stack.run(["up", "--yes", ...flags], variables);
        return { hasFailed: code !== 0, output: text };
      };
    },
    { hasPlugin: true },
  );
});
