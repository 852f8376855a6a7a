import assert from "node:assert/strict";
import { accessDiagram } from "../../../cli/graph/access";
import { readResources } from "../../../cli/graph/resources";
import { Fixtures } from "../../compat/support/fixtures";
import { step, unknownText, withStates } from "../review/steps";
import { canary, stateOf } from "./synthetic-state";
import { graph } from "./terminal";

/** Each arrow as `<from> | <label> | <to>`, without namespaces and stores. */
function arrowsOf(document: unknown): string[] {
  const { boxes, arrows } = accessDiagram(readResources(JSON.stringify(document), "a test"));
  const isShown = (line: string) => !/^(at|namespace) /.test(line);
  const texts = new Map(boxes.map(({ id, lines }) => [id, lines.filter(isShown).join(", ")]));
  return arrows.map(({ from, label, to }) => [texts.get(from), label, texts.get(to)].join(" | "));
}

const driver = { driverName: "s3.pulumi-cosi.dev" };
const bucket = (name: string, inputs = {}) =>
  step("same", "pulumi-nodejs:dynamic/cosi:Bucket", name, { driver, name: `${name}-1`, ...inputs });

/** The arrows of a key for the bucket `photos`. */
function arrowsWith(inputs: object, buckets = [bucket("photos")]): string[] {
  const key = step("same", "pulumi-nodejs:dynamic/cosi:BucketAccess", "web", {
    driver,
    bucketName: "photos-1",
    ...inputs,
  });
  const dependencies = buckets.map(({ urn }) => urn);
  return arrowsOf({ steps: [...buckets, withStates(key, { before: { dependencies } })] });
}

describe("the picture of who may do what", () => {
  for (const [inputs, key, rights] of [
    [{}, "key web", "read, write, delete"],
    [{ parameters: { accessMode: "ro", prefix: "a/" } }, "key web, only below a/", "read"],
    [{ parameters: { accessMode: "wo", allowDelete: "false" } }, "key web", "write"],
    [
      { parameters: { allowDelete: "false", deletePrefixes: "tmp/" } },
      "key web, may delete tmp/*",
      "read, write",
    ],
    [
      { serviceAccount: { namespace: "shop", name: "web" } },
      "role web, ServiceAccount shop/web",
      "read, write, delete",
    ],
    [{ parameters: "[secret]" }, "key web", "rights not shown"],
    [{ parameters: { accessMode: "ro", prefix: unknownText } }, "key web", "rights not shown"],
    [{ existingAccount: "[secret]", parameters: { prefix: "a/" } }, "key web", "rights set in the store"],
    [
      { driver: { driverName: "other" }, parameters: { prefix: "a/" } },
      "key web",
      "rights set by the driver",
    ],
  ] as const) {
    it(`draws ${JSON.stringify(inputs)} as "${rights}"`, () => {
      assert.deepEqual(arrowsWith(inputs), [`${key} | ${rights} | bucket photos`]);
    });
  }

  it("gives each bucket its own mode, also one that is new or belongs to another stack", () => {
    const additionalBuckets = [
      { bucketName: "theirs", accessMode: "wo" },
      { bucketName: unknownText, accessMode: "ro" },
    ];
    assert.deepEqual(arrowsWith({ additionalBuckets }, [bucket("new"), bucket("photos")]), [
      "key web | read, write, delete | bucket photos",
      "key web | write, delete | bucket theirs, outside this stack",
      "key web | read | bucket new",
    ]);
  });

  it("shows that anyone can read a public bucket", () => {
    assert.deepEqual(arrowsOf({ steps: [bucket("site", { settings: { publicRead: true } })] }), [
      "anyone, without a key | read | bucket site",
    ]);
  });

  it("connects the Secrets, keys and logins of recorded stacks", () => {
    const release = Fixtures.all().find(({ version }) => version === "0.5.0") ?? assert.fail();
    for (const [name, expected] of [
      ["apps", ["Secret viewer | holds | key viewer", "key viewer | read | bucket photos"]],
      [
        "plugin",
        ["key plugin | read, write, delete | bucket plugin", "login reports | read | database orders"],
      ],
      [
        "controller",
        ["Secret plain | holds | key plain", "key encoder | rights of class keys | bucket media"],
      ],
    ] as const) {
      const arrows = arrowsOf(release.read(name).state);
      for (const arrow of expected) assert.ok(arrows.includes(arrow), arrows.join("\n"));
    }
  });

  it("is drawn by --access, without secrets", async () => {
    const state = stateOf([{ name: "photos", namespace: "shop" }]);
    const { code, out } = await graph(["-", "--access"], state);
    assert.deepEqual([code, out.includes("Secret photos-creds"), out.includes(canary)], [0, true, false]);
    assert.equal((await graph(["-", "--access", "--order"], state)).code, 2);
    assert.equal((await graph(["-", "--access"], stateOf([]))).code, 3);
  });
});
