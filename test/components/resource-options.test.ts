import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../index";
import { everyComponent, type ResourceFactory } from "../support/programs/components/every-component";
import { requireTable } from "../support/docs/table";
import { run } from "./objectstorage/mocks";

/** A registration request from the SDK to the engine. */
interface Asked {
  readonly type: string;
  readonly name: string;
  /** `<type>::<name>`, empty for the stack. */
  readonly parent: string;
  readonly isCustom: boolean;
  readonly ignoreChanges: readonly string[];
  /** Inheritable options that are set on the child itself. */
  readonly own: readonly string[];
}

/** A resource under test. */
interface Instance {
  readonly maker: ResourceFactory;
  readonly opts: pulumi.ComponentResourceOptions;
}

/**
 * Previews a program.
 *
 * @returns The registrations of each resource: its children for a component, otherwise its own.
 */
async function askedBy(
  instances: (makers: readonly ResourceFactory[]) => Instance[],
): Promise<(Instance & { asked: Asked[] })[]> {
  const asked: Asked[] = [];
  let created: Instance[] = [];
  await run(
    () => {
      recordRegistrations(asked);
      created = instances(everyComponent(cosi));
      for (const [index, { maker, opts }] of created.entries()) maker.create(`made-${index}`, opts);
    },
    // Only inputs are known, as in a first preview.
    { preview: true, answer: ({ name, inputs }) => ({ id: name, state: inputs as object }) },
  );
  return created.map((instance, index) => {
    const name = `made-${index}`;
    const isComponent = instance.maker.what.includes(".");
    const own = asked.filter((one) => (isComponent ? one.parent.endsWith(`::${name}`) : one.name === name));
    return { ...instance, asked: own };
  });
}

function recordRegistrations(asked: Asked[]): void {
  const monitor = pulumi.runtime.getMonitor();
  if (monitor === undefined) throw new Error("there is no monitor");
  const register = monitor.registerResource.bind(monitor);
  monitor.registerResource = (request, callback) => {
    if (typeof callback !== "function") throw new Error("a registration has no metadata");
    const [type = "", name = ""] = request.getParent().split("::").slice(2);
    const parent = type.endsWith("pulumi:pulumi:Stack") ? "" : `${type}::${name}`;
    asked.push({
      type: request.getType(),
      name: request.getName(),
      parent,
      isCustom: request.getCustom(),
      ignoreChanges: request.getIgnorechangesList(),
      own: [
        ...request.getAliasesList().map((alias) => `alias ${alias.getSpec()?.getType() ?? alias.getUrn()}`),
        ...(request.getTransformsList().length > 0 ? ["transforms"] : []),
        ...(request.hasRetainondelete() ? ["retainOnDelete"] : []),
      ],
    });
    return register(request, callback);
  };
}

/** Short type name: the kind of a Kubernetes object, or the type that a preview shows. */
const kindOf = (type: string): string => {
  const kind = type.slice(type.lastIndexOf(":") + 1);
  return type.startsWith("kubernetes:") ? `the ${kind} object` : kind;
};

describe("the options of components", function () {
  this.timeout(120_000);

  it("reach children only by inheritance from the parent", async () => {
    const opts = { aliases: [{ name: "before" }], transforms: [() => undefined], retainOnDelete: true };
    const found = await askedBy((makers) =>
      makers.filter(({ what }) => what.includes(".")).map((maker) => ({ maker, opts })),
    );
    // One child of these has its controller-mode type as an alias, to detect a change of mode.
    const withModes = [
      "objectstorage.BucketClaim",
      "objectstorage.BucketAccess",
      "objectbucket.ObjectBucketClaim",
    ];
    // The children that are replaced with a key have `deletedWith` in place of `retainOnDelete`.
    const replaceable: Record<string, number> = {
      "objectstorage.BucketAccess": 3,
      "deployment.DeploymentAccess": 3,
      "objectbucket.ObjectBucketClaim": 1,
    };
    for (const { maker, asked } of found) {
      assert.ok(asked.length > 0, `${maker.what} has no children`);
      const modeAlias = maker.what.replace(/.*\./, "alias pulumi-nodejs:dynamic/cosi/controller:");
      // Each child repeats its inherited alias, which the engine forgets after a failed update.
      const isInherited = (option: string) => /^alias urn:.*::before/.test(option);
      assert.ok(
        asked.every(({ own }) => own.some(isInherited)),
        maker.what,
      );
      assert.deepEqual(
        asked.flatMap(({ own }) => own.filter((option) => !isInherited(option))).toSorted(),
        [
          ...(withModes.includes(maker.what) ? [modeAlias] : []),
          ...Array<string>(replaceable[maker.what] ?? 0).fill("retainOnDelete"),
        ],
        maker.what,
      );
    }
  });

  it("apply ignoreChanges to every child that carries the property, as the table lists", async () => {
    const found = await askedBy((makers) =>
      makers.flatMap((maker) =>
        maker.ignorable.map((argument) => ({ maker, opts: { ignoreChanges: [argument] } })),
      ),
    );
    const rows = new Map<string, string[]>();
    for (const { maker, opts, asked } of found) {
      const [argument = ""] = opts.ignoreChanges ?? [];
      const carriers = asked.filter(({ ignoreChanges }) => ignoreChanges.length > 0);
      assert.ok(carriers.length > 0, `${maker.what}: ${argument} reaches nothing`);
      const kinds = [...new Set(carriers.map(({ type }) => kindOf(type)))];
      const cell = maker.what.includes(".") ? `\`${argument}\` (${kinds.join(", ")})` : `\`${argument}\``;
      rows.set(maker.what, [...(rows.get(maker.what) ?? []), cell]);
    }
    requireTable("test/components/resource-options.md", "ignored", [
      ["of", "arguments that `ignoreChanges` may name, and what is left as it is"],
      ...[...rows].map(([what, cells]) => [`\`${what}\``, cells.join(", ")]),
    ]);
  });

  it("forward nested ignoreChanges paths", async () => {
    const found = await askedBy((makers) =>
      makers
        .filter(({ what }) => what === "objectstorage.BucketClaim")
        .map((maker) => ({ maker, opts: { ignoreChanges: ["labels.team"] } })),
    );
    const paths = found.flatMap(({ asked }) => asked.flatMap(({ ignoreChanges }) => [...ignoreChanges]));
    assert.ok(paths.includes("metadata.labels.team"), paths.join());
  });

  it("reject deletedWith, which would skip the delete calls", async () => {
    await run(
      () => {
        const makers = everyComponent(cosi).filter(({ what }) => what !== "Driver");
        assert.ok(makers.length > 20);
        const other = new pulumi.ComponentResource("test:Other", "other");
        for (const { what, create: make } of makers) {
          assert.throws(
            () => make("one", { deletedWith: other }),
            {
              message: new RegExp(`^\\[UnsupportedOption\\] ${what.replace(/.*\./, "")} one: .*deletedWith`),
            },
            what,
          );
        }
      },
      { preview: true, answer: ({ name, inputs }) => ({ id: name, state: inputs as object }) },
    );
  });

  it("reject ignoreChanges for properties not updated in place, and list the supported ones", async () => {
    await assert.rejects(
      askedBy((makers) =>
        makers
          .filter(({ what }) => what === "objectstorage.BucketClaim")
          .map((maker) => ({ maker, opts: { ignoreChanges: ["protocols"] } })),
      ),
      /BucketClaim made-0: ignoreChanges has "protocols", .* "annotations", "deletionPolicy", "labels", "protectData", "settings"\./,
    );
  });
});
