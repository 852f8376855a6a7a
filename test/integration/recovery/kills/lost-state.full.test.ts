import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { Cluster } from "../../../support/kubernetes/cluster";
import { destroyArgs, upArgs } from "../../../support/recovery/kills/commands";
import { differences } from "../../../support/recovery/kills/difference";
import type { Dump } from "../../../support/recovery/kills/dump";
import { Lane } from "../../../support/recovery/kills/lane";
import { objectStorage } from "../../../support/recovery/kills/objectstorage-v1alpha1/subject";
import { subjects } from "../../../support/recovery/kills/subjects";
import { customResourceDefinitionsProvider as definitions } from "../../../support/providers";
import { includesFrozenModels } from "../../../support/faults/sample";

// recovery/state/lost-state.full.test.ts has the same steps for objectstorage.k8s.io/v1alpha1.
const others = subjects.filter((subject) => subject !== objectStorage);

for (const subject of others.filter(({ name }) => includesFrozenModels || !name.startsWith("cosi-2020"))) {
  describe(`a stack that lost its state and is given the stack id from its objects (${subject.name})`, function () {
    this.timeout(600_000);
    let cluster: Cluster;
    let lane: Lane;
    let whole: Dump;

    before(async () => {
      cluster = await Cluster.start({ controllerManager: false });
      const kubernetes = { kubeconfig: cluster.plane.kubeconfig };
      await definitions.create({ kubernetes, model: subject.model, owner: "organization/base/test" });
      lane = await Lane.start(subject, cluster);
      await lane.stack.succeed(upArgs);
      whole = await lane.dump();
      await lane.loseState();
    });

    after(async () => {
      await lane.stop();
      await cluster.stop();
    });

    it("recovers everything in the next up and no longer needs the id", async () => {
      const refusal = await lane.stack.fail(upArgs);
      const [stackId] = /(?<=install\(\{ )stackId: "[-0-9a-f]{36}"(?= \}\))/.exec(refusal) ?? [];
      assert.ok(stackId !== undefined, refusal);
      const source = fs.readFileSync(path.join(lane.stack.folder, "index.ts"), "utf8");
      lane.stack.write(
        source.includes(".install({")
          ? source.replace(".install({", `.install({ ${stackId}, `)
          : `import { ${subject.module} as own } from "pulumi-cosi";\nown.install({ ${stackId} });\n${source}`,
      );
      await lane.stack.succeed(upArgs);
      lane.stack.write(source);
      await lane.stack.succeed(upArgs);
      await lane.stack.succeed(["preview", "--expect-no-changes"]);
      assert.deepEqual(differences(await lane.dump(), whole), []);
    });

    it("leaves nothing when it is destroyed after recovery", async () => {
      await lane.stack.succeed(destroyArgs);
      const { objects, store } = await lane.dump();
      assert.deepEqual([objects, store], [[], { buckets: [], usersWithoutAccess: [], accounts: [] }]);
    });
  });
}
