import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { unknownOutput } from "../../../provider/pulumi/derive";
import { newProviderInput } from "../../../provider/cluster/program/namespace-provider";
import { guardNamespace } from "../../../provider/cluster/replaced-provider";
import { RunContext } from "../../../provider/run/context";
import { ExportedState } from "../../../provider/run/stack-state";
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
  /** The provider's ID in the resource's state. @default that of the namespace's provider */
  readonly storedId?: string | null;
  /** What the program has learned from its Namespace. */
  readonly found?: object;
  /** Further entries that only a second export has. */
  readonly later?: object[];
}

/** Registers the provider with mocks, and checks a Secret in its namespace. */
async function outputOf({ settings = { kubeconfig: "new" }, id = "", storedId = "old", ...run }: Run) {
  const newResource = ({ inputs }: pulumi.runtime.MockResourceArgs) => ({ id, state: inputs as object });
  await pulumi.runtime.setMocks({ newResource, call: () => ({}) }, "shop", "prod", id === "");
  const providers = [new k8s.Provider("cluster", settings)];
  const parent = new pulumi.ComponentResource("test:index:App", "app", {}, { providers });
  const inputs = Object.entries<unknown>(newProviderInput(parent, { kubernetes: {}, namespace: "" }));
  const secret = { namespace: "shop", name: "app" };
  const kubeconfig = typeof settings.kubeconfig === "string" ? settings.kubeconfig : unknownValue;
  const own = { ...secret, kubernetes: { kubeconfig }, ...run.news };
  const news = { ...own };
  for (const [key, value] of inputs) Reflect.set(news, key, { ...((await value) as object), ...run.found });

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
  const { later } = run;
  ctx.state.readAgain = () => Promise.resolve(later && new ExportedState([resources[0], ...later]));
  const olds = { ...secret, kubernetes: { kubeconfig: "old" }, ...run.olds };
  const stored = await guardNamespace(ctx, olds, news, storedId).catch(
    (error: unknown) => void lines.push(errorText(error)),
  );
  assert.deepEqual(news, own);
  // Without a URN, the plugin could not confirm that the export is this stack's.
  if (reads > 0) assert.equal(ctx.state.sampleUrn, Reflect.get(run.found ?? {}, "urn") ?? urn);
  await pulumi.runtime.disconnect();
  return { output: lines.join("\n"), reads, id: stored?.__namespaceProviderId };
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

  const ofVersion = (version: string) => urn.replace(/cluster$/, `default_4_${version}_0`);
  const namespaceOf = (provider: string, more = {}) => ({ ...successor[1], provider, ...more });
  const formerDefault = { ...successor[0], urn: ofVersion("25"), id: "first", inputs: { kubeconfig: "old" } };
  /** The namespace is with the default provider of version 4.25. */
  const ofDefault = (version: string, namespace: string, run: Run = {}): Run => ({
    entries: [formerDefault],
    namespace: { provider: `${ofVersion("25")}::first` },
    storedId: "first",
    found: { urn: ofVersion(version), namespace },
    ...run,
  });
  const stopsDefault = /^\[ProviderReplaced\] New settings of the default .* kubernetes:clusterIdentifier/;
  const repairsDefault =
    /^\[ProviderReplaced\] The default .*\n.* repair-provider .*\nThen set kubernetes:clusterId/;
  /** The program's Namespace has a provider of another name than the stored one. */
  const renamed = (namespace: string, run: Run = {}): Run => ({
    ...run,
    namespace: { urn: "space", ...run.namespace },
    found: { urn: `${urn}-2`, namespace, namespaceUrn: "space", ...run.found },
  });
  const switched = [{ ...successor[0], urn: `${urn}-2` }, namespaceOf(`${urn}-2::second`, { urn: "space" })];
  const stopsSwitch =
    /^\[ProviderReplaced\] .* provider cluster a clusterIdentifier, .* provider cluster-2 the same clusterId/;
  const repairsSwitch = /awaits its deletion .*\n.* repair-provider .*::cluster-2 \|/;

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
    [
      "a revert without a preview",
      () => ({ id: "third", settings: reverted, namespace: { delete: true } }),
      needsRepair,
    ],
    [
      "a revert to the secret kubeconfig from before a repair",
      () => ({ settings: reverted, stored: encrypted, storedId: "earlier" }),
      stops,
    ],
    ["--replace of the provider in an update", () => ({ id: "new", settings: reverted }), passes],
    ["--replace with a new token", () => ({ found: { namespace: "kept" } }), passes],
    [
      "--replace with a new token, after an early export",
      () => ({ id: "second", found: { namespace: "applied" }, later: successor }),
      passes,
    ],
    [
      "an update that has replaced the provider, if its Namespace has no step to wait for",
      () => ({ id: "second", later: successor }),
      needsRepair,
    ],
    ["a new address for a resource that has stored no provider", () => ({ storedId: null }), stops],
    [
      "a confirmed move of a resource without a recorded cluster",
      () => ({ olds: { name: "claim" }, news: { clusterUid: "west" } }),
      passes,
    ],
    ["an update without checkpoints", () => ({ id: "new", found: { namespace: "applied" } }), needsRepair],
    [
      "a new address from the first user who may read the UID",
      () => ({ olds: { name: "claim" }, news: { kubernetes: { kubeconfig: "new", clusterUid: "east" } } }),
      stops,
    ],
    [
      "a claim's move that is confirmed without a UID",
      () => ({ olds: { name: "claim" }, news: ofClaim(`server-${"0".repeat(24)}`, "new") }),
      passes,
    ],
    ["a new name and address", () => renamed("new"), stopsSwitch],
    [
      "a new name, address and identifier",
      () => renamed("new", { settings: identified("east") }),
      stopsSwitch,
    ],
    ["a switch to an existing provider", () => renamed("new", { id: "second" }), stopsSwitch],
    ["the preview of a new name", () => renamed("kept"), passes],
    ["the update of a new name", () => renamed("applied", { id: "second", later: switched }), passes],
    [
      "another cluster's namespace of that name",
      () => renamed("new", { namespace: { urn: "other" } }),
      passes,
    ],
    [
      "the update of a new name and address",
      () =>
        renamed("applied", {
          id: "second",
          later: [...switched, namespaceOf(`${urn}::old`, { urn: "space", delete: true })],
        }),
      repairsSwitch,
    ],
    [
      "the preview of that update's revert",
      () =>
        renamed("new", {
          id: "old",
          settings: reverted,
          entries: switched,
          namespace: { delete: true },
          found: { urn },
        }),
      repairsSwitch,
    ],
    ["a new address of the default provider", () => ofDefault("25", "new"), stopsDefault],
    ["a new address and version", () => ofDefault("26", "new"), stopsDefault],
    ["the preview of a new version", () => ofDefault("26", "kept"), passes],
    ["the update of a new version", () => ofDefault("26", "applied", { id: "second" }), passes],
    [
      "the update of a new address and version, after an early export",
      () =>
        ofDefault("26", "applied", {
          id: "second",
          later: [formerDefault, namespaceOf(`${ofVersion("25")}::first`, { delete: true })],
        }),
      repairsDefault,
    ],
    [
      "a switch from a named provider to the default one",
      () => renamed("new", { found: { urn: ofVersion("25") } }),
      /cluster a clusterIdentifier, .* set the same kubernetes:clusterIdentifier/,
    ],
    [
      "the update of a new name, whose kubeconfig is unknown",
      () => ({ id: "second", settings: { kubeconfig: unknown() }, ...renamed("applied") }),
      passes,
    ],
    ["the preview of a revert", () => ({ settings: reverted, namespace: { delete: true } }), needsRepair],
  ];
  for (const [title, run, expected] of rows) {
    it(`${expected === passes ? "allows" : "is protected from"} ${title}`, async () => {
      assert.match((await outputOf(run())).output, expected);
    });
  }

  it("is described only to a child that writes to a namespace through a known provider", async () => {
    await pulumi.runtime.setMocks({ newResource: () => ({ id: "a", state: {} }), call: () => ({}) });
    const component = (providers: k8s.Provider[]) =>
      new pulumi.ComponentResource("test:index:App", `app-${providers.length}`, {}, { providers });
    const parent = component([new k8s.Provider("cluster", {})]);
    const props = { kubernetes: {}, namespace: "shop" };
    const described = (...args: Parameters<typeof newProviderInput>): Promise<unknown> =>
      Promise.resolve(Object.values(newProviderInput(...args))[0]);
    assert.partialDeepStrictEqual(await described(parent, props), { id: "a" });
    for (const found of [
      described(parent, { kubernetes: {} }),
      described(parent, { namespace: "shop" }),
      described(component([]), props),
      described(undefined, props),
    ])
      assert.equal(await found, undefined);
    assert.deepEqual(await guardNamespace(new RunContext(), props, props, "old"), {});
    await pulumi.runtime.disconnect();
  });

  it("costs an unchanged run, a new token and a new resource no read of the state", async () => {
    const runs: Run[] = [
      { id: "old", settings: reverted },
      { id: "old" },
      { id: "old", olds: { namespace: undefined }, storedId: null },
    ];
    for (const run of runs) assert.deepEqual(await outputOf(run), { output: "", reads: 0, id: "old" });
  });

  it("stores a provider's ID only after the state has shown that the namespace stays", async () => {
    assert.deepEqual(await outputOf({ id: "old", storedId: null }), { output: "", reads: 1, id: "old" });
    assert.equal((await outputOf({ id: "new", settings: reverted })).id, "new");
    assert.equal((await outputOf(ofDefault("26", "applied", { id: "second" }))).id, "second");
    assert.equal((await outputOf({ id: "new", isUnreadable: true })).id, "old");
    assert.equal((await outputOf({ id: "new", isUnreadable: true, storedId: null })).id, undefined);
  });
});
