import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { unknownOutput } from "../../../provider/pulumi/derive";
import { guardNamespace, newProviderInput } from "../../../provider/pulumi/replaced-provider";
import { RunContext } from "../../../provider/run/context";
import { errorText } from "../../../provider/util/error-text";
import { unknownValue } from "../../../provider/util/values";

const urn = "urn:pulumi:prod::shop::pulumi:providers:kubernetes::cluster";

interface Run {
  /** The provider's settings in the program. @default a new address */
  readonly settings?: k8s.ProviderArgs;
  /** Absent in a preview that replaces the provider. */
  readonly id?: string;
  /** The settings of the namespace's provider in the state. */
  readonly stored?: object;
  readonly namespace?: object;
  /** Further entries of the state. */
  readonly entries?: object[];
  readonly olds?: object;
  readonly news?: object;
  readonly isUnreadable?: true;
}

/** Registers the provider with mocks, and checks a Secret in its namespace. */
async function outputOf({ settings = { kubeconfig: "new" }, id = "", ...run }: Run) {
  const newResource = ({ inputs }: pulumi.runtime.MockResourceArgs) => ({ id, state: inputs as object });
  await pulumi.runtime.setMocks({ newResource, call: () => ({}) }, "shop", "prod", id === "");
  const providers = [new k8s.Provider("cluster", settings)];
  const parent = new pulumi.ComponentResource("test:index:App", "app", {}, { providers });
  const inputs = Object.entries<unknown>(newProviderInput(parent, { kubernetes: {}, namespace: "" }));
  const secret = { namespace: "shop", name: "app" };
  const kubeconfig = typeof settings.kubeconfig === "string" ? settings.kubeconfig : unknownValue;
  const own = { ...secret, kubernetes: { kubeconfig }, ...run.news };
  const news = { ...own };
  for (const [key, value] of inputs) Reflect.set(news, key, await value);

  const [ctx, lines] = [new RunContext(), [] as string[]];
  ctx.log.redirect((line) => lines.push(line));
  let reads = 0;
  const resources = [
    { type: "pulumi:providers:kubernetes", urn, id: "old", inputs: run.stored ?? { kubeconfig: "old" } },
    { type: "kubernetes:core/v1:Namespace", id: "shop", provider: `${urn}::old`, ...run.namespace },
    ...(run.entries ?? []),
    { type: "cosi/kubernetes:Secret", outputs: { ...secret, namespace: "other", clusterUid: "west" } },
    { type: "cosi/kubernetes:Secret", outputs: { ...secret, name: "other", clusterUid: "west" } },
    { type: "cosi/kubernetes:Secret", outputs: { ...secret, clusterUid: "east" } },
  ];
  ctx.state.resources = () => Promise.resolve((reads++, run.isUnreadable ? undefined : resources));
  await guardNamespace(ctx, { ...secret, kubernetes: { kubeconfig: "old" }, ...run.olds }, news).catch(
    (error: unknown) => lines.push(errorText(error)),
  );
  assert.deepEqual(news, own);
  // Without a URN, the plugin could not confirm that the export is this stack's.
  if (reads > 0) assert.equal(ctx.state.sampleUrn, urn);
  await pulumi.runtime.disconnect();
  return { output: lines.join("\n"), reads };
}

// integration/kubernetes/replaced-provider.test.ts runs the real engine.
describe("the namespace of a Kubernetes provider", () => {
  const passes = /^$/;
  const stops =
    /^\[ProviderReplaced\] New settings of the kubernetes provider cluster .* namespace shop .* apply that alone/;
  const needsRepair = new RegExp(
    `^\\[ProviderReplaced\\] .* namespace shop awaits .*\\n.* repair-provider --stack prod --provider ${urn} \\| pulumi stack import --stack prod\\n`,
  );
  const warns = (condition: string) =>
    new RegExp(`^warning: namespace shop: \\[ProviderReplaced\\] .*, if .*${condition}`);
  const encrypted = { kubeconfig: { ciphertext: "v1:a" } };
  const identified = (clusterIdentifier: pulumi.Input<string>) => ({ kubeconfig: "new", clusterIdentifier });
  const stored = { kubeconfig: "old", clusterIdentifier: "east" };
  const unknown = () => unknownOutput() as pulumi.Output<string>;
  const reverted = { kubeconfig: "old" };
  const ofClaim = (clusterUid: string, kubeconfig: string) => ({ kubernetes: { kubeconfig, clusterUid } });

  const successor = [
    { type: "pulumi:providers:kubernetes", urn, id: "second", inputs: { kubeconfig: "new" } },
    { type: "kubernetes:core/v1:Namespace", id: "shop", provider: `${urn}::second` },
  ];

  const rows: [string, () => Run, RegExp][] = [
    ["a new address", () => ({}), stops],
    ["a new address after a secret one", () => ({ stored: encrypted }), stops],
    ["a new address, if the engine returns an unknown ID", () => ({ id: unknownValue }), stops],
    ["a new context", () => ({ settings: { kubeconfig: "old", context: "b" } }), stops],
    ["a new address with a first identifier", () => ({ settings: identified("east") }), stops],
    ["a new address without the former identifier", () => ({ stored }), stops],
    [
      "a new address, if the component has its own kubeconfig",
      () => ({ news: { kubernetes: reverted } }),
      stops,
    ],
    ["a changed identifier", () => ({ stored, settings: identified("west") }), passes],
    ["an unknown identifier", () => ({ stored, settings: identified(unknown()) }), passes],
    ["an unknown kubeconfig", () => ({ settings: { kubeconfig: unknown() } }), warns("does not know")],
    ["an unreadable state", () => ({ isUnreadable: true }), warns("pulumi stack export")],
    ["--replace of the provider", () => ({ settings: { ...reverted, context: "" } }), passes],
    ["--replace of a provider with a secret", () => ({ settings: reverted, stored: encrypted }), passes],
    [
      "--replace of a provider whose component has its own kubeconfig",
      () => ({ settings: reverted, olds: { kubernetes: { kubeconfig: "own" } } }),
      passes,
    ],
    ["a new address for one of two entries", () => ({ entries: successor }), stops],
    [
      "the preview after a failed update",
      () => ({ entries: successor, namespace: { delete: true } }),
      needsRepair,
    ],
    ["a new address for a claim without a recorded cluster", () => ({ olds: { name: "claim" } }), stops],
    ["a retained namespace", () => ({ namespace: { retainOnDelete: true } }), passes],
    ["a namespace of another provider", () => ({ namespace: { provider: `${urn}-2::old` } }), passes],
    ["a confirmed move", () => ({ news: { clusterUid: "west" } }), passes],
    ["the confirmation of an earlier move", () => ({ news: { clusterUid: "east" } }), stops],
    [
      "a claim's confirmed move",
      () => ({ olds: ofClaim("east", "old"), news: ofClaim("north", "new") }),
      passes,
    ],
    [
      "a claim in the same cluster",
      () => ({ olds: ofClaim("north", "old"), news: ofClaim("north", "new") }),
      stops,
    ],
    [
      "a claim whose cluster is unknown",
      () => ({ olds: ofClaim("east", "old"), news: ofClaim(unknownValue, "new") }),
      stops,
    ],
    ["an update that has replaced the provider", () => ({ id: "new" }), needsRepair],
    ["an update in place", () => ({ id: "old" }), passes],
    [
      "an update with a changed identifier",
      () => ({ id: "new", stored, settings: identified("west") }),
      passes,
    ],
    ["the preview of a revert", () => ({ settings: reverted, namespace: { delete: true } }), needsRepair],
  ];
  for (const [title, run, expected] of rows) {
    it(`${expected === passes ? "allows" : "is protected from"} ${title}`, async () => {
      assert.match((await outputOf(run())).output, expected);
    });
  }

  it("is described once, and only to a child that writes to a namespace through that provider", async () => {
    await pulumi.runtime.setMocks({ newResource: () => ({ id: "a", state: {} }), call: () => ({}) });
    const component = (providers: k8s.Provider[]) =>
      new pulumi.ComponentResource("test:index:App", `app-${providers.length}`, {}, { providers });
    const parent = component([new k8s.Provider("cluster", {})]);
    const props = { kubernetes: {}, namespace: "shop" };
    const [first, second] = [1, 2].map((): unknown => Object.values(newProviderInput(parent, props))[0]);
    assert.ok(first instanceof Promise && first === second);
    assert.deepEqual(
      [
        newProviderInput(parent, { kubernetes: {} }),
        newProviderInput(parent, { namespace: "shop" }),
        newProviderInput(component([]), props),
        newProviderInput(undefined, props),
      ],
      [{}, {}, {}, {}],
    );
    await guardNamespace(new RunContext(), props, props);
    await pulumi.runtime.disconnect();
  });

  it("costs an unchanged run and a new resource no read of the state", async () => {
    const runs: Run[] = [
      { id: "old", settings: reverted },
      { id: "old", news: { kubernetes: unknownValue } },
      { olds: { namespace: undefined } },
    ];
    for (const run of runs) assert.deepEqual(await outputOf(run), { output: "", reads: 0 });
  });
});
