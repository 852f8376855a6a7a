/*
 * Without a `clusterIdentifier`, a new address or certificate authority replaces a Kubernetes provider. Pulumi then
 * creates its namespaces "again" in the same cluster, and deletes the old ones, which are the same objects.
 */
import type * as pulumi from "@pulumi/pulumi";
import { shellWord } from "../../gen/libraries";
import { fieldAt, stringAt } from "../kubernetes/fields";
import type { RunContext } from "../run/context";
import type { ExportedState, NamespaceProvider } from "../run/stack-state";
import { CosiError, withCode } from "../util/errors";
import { containsUnknown, digest, isRecord, isUnknown, nonEmpty } from "../util/values";
import { resolveInput } from "./derive";
import { hasSettings, kubernetesProviderOf, rawSetting } from "./provider-cluster";

/** The component's explicit Kubernetes provider, as the program declares it. */
export interface DeclaredProvider {
  readonly urn: string;
  /** `null` in a preview that creates or replaces it. */
  readonly id: string | null;
  /** A digest of its kubeconfig and context, or `null` if they are unknown. */
  readonly connection: string | null;
  readonly hasIdentifier: boolean;
}

/** Only `check` receives it. */
const input = "__declaredProvider";

const declared = new WeakMap<pulumi.ProviderResource, Promise<DeclaredProvider>>();

/** The input for a resource that writes to a namespace. */
export function newProviderInput(parent: pulumi.Resource | undefined, props: pulumi.Inputs): pulumi.Inputs {
  const writesObject = parent !== undefined && "kubernetes" in props && "namespace" in props;
  const provider = writesObject ? kubernetesProviderOf({ parent }) : undefined;
  if (provider === undefined) return {};
  if (!declared.has(provider)) declared.set(provider, describe(provider));
  return { [input]: declared.get(provider) };
}

async function describe(provider: pulumi.ProviderResource): Promise<DeclaredProvider> {
  const setting = (key: string) => rawSetting(provider, key);
  // The object is `undefined` if its member is unknown, and has an `undefined` member if that is unset.
  const [urn, id, settings, identifier] = await Promise.all([
    resolveInput(provider.urn),
    resolveInput(provider.id),
    resolveInput({ kubeconfig: setting("kubeconfig"), context: setting("context") }),
    resolveInput({ value: setting("clusterIdentifier") }),
  ]);
  return {
    urn: urn.value ?? "",
    id: isUnknown(id.value) ? null : (nonEmpty(id.value) ?? null),
    connection: hasSettings(provider) ? connectionOf(settings.value) : null,
    hasIdentifier: identifier.value === undefined || Boolean(identifier.value.value),
  };
}

/** `null` if the settings are unknown. */
function connectionOf(settings: unknown): string | null {
  const values = ["kubeconfig", "context"].map((key) => fieldAt(settings, key));
  if (!isRecord(settings) || containsUnknown(values)) return null;
  return digest(values.map((value) => (value === "" ? null : (value ?? null))));
}

/**
 * Call from `check`. Removes the input from `news`.
 *
 * @throws CosiError `ProviderReplaced` if a replacement of that provider deletes the namespace of an existing resource.
 */
export async function guardNamespace(ctx: RunContext, olds: object, news: object): Promise<void> {
  const provider = Reflect.get(news, input) as DeclaredProvider | undefined;
  Reflect.deleteProperty(news, input);
  const namespace = stringAt(olds, "namespace");
  if (provider === undefined || namespace === null) return;
  const [before, now] = [olds, news].map((inputs) => connectionOf(fieldAt(inputs, "kubernetes") ?? {}));
  // With an ID, the provider is unchanged or already replaced. An unchanged run must not read the state.
  if (provider.id !== null && (now === null || now === before)) return;

  ctx.state.sampleUrn ??= provider.urn;
  const state = await ctx.state.read();
  const warn = (condition: string) => {
    const text = `${danger(provider, namespace)}, if ${condition}. ${prevention}`;
    ctx.log.warn("namespace", namespace, withCode("ProviderReplaced", text));
  };
  if (state === undefined) {
    warn(`it replaces the provider, and that manages the namespace (${ctx.state.failure})`);
    return;
  }
  // Pulumi replaces the namespace between two identifiers only if they differ, which is a deliberate move.
  const former = state
    .providersOfNamespace(provider.urn, namespace)
    .filter(
      ({ id, inputs }) =>
        id !== provider.id && !(provider.hasIdentifier && Boolean(inputs["clusterIdentifier"])),
    );
  if (former.length === 0 || isConfirmedMove(state, olds, news)) return;
  if (provider.id !== null || former.some(({ awaitsDelete }) => awaitsDelete))
    throw awaitingDelete(ctx, provider, namespace);
  if (provider.connection === null)
    warn("its kubeconfig, which this preview does not know, has a new address");
  else if (!former.every((one) => isSameConnection(provider, one, before)))
    throw new CosiError("ProviderReplaced", `${danger(provider, namespace)}. ${prevention} ${move}`);
}

/** `--replace` of a provider keeps its resources. A secret kubeconfig is only readable in the resource's own inputs. */
function isSameConnection(
  { connection }: DeclaredProvider,
  { inputs }: NamespaceProvider,
  ofResource: unknown,
): boolean {
  const isEncrypted = fieldAt(inputs, "kubeconfig", "ciphertext") !== undefined;
  return connection === (isEncrypted ? ofResource : connectionOf(inputs));
}

/** True if `clusterUid` of the component or of its installation names another cluster than the state records. */
function isConfirmedMove(state: ExportedState, olds: object, news: object): boolean {
  const confirmed = stringAt(news, "clusterUid") ?? stringAt(news, "kubernetes", "clusterUid");
  const isOwn = (secret: object) =>
    ["namespace", "name"].every((key) => stringAt(secret, key) === stringAt(olds, key));
  const recorded = stringAt(olds, "kubernetes", "clusterUid") ?? state.secrets().find(isOwn)?.clusterUid;
  return confirmed !== null && !isUnknown(confirmed) && confirmed !== recorded;
}

const prevention =
  "Restore the provider's settings, give it a clusterIdentifier, and apply that alone. Then change the settings again.";

const move = "To move to another cluster on purpose, see docs/clusters.md#move-to-a-rebuilt-cluster.";

const nameOf = ({ urn }: DeclaredProvider) => urn.split("::").slice(3).join("::");

function danger(provider: DeclaredProvider, namespace: string): string {
  return (
    `New settings of the kubernetes provider ${nameOf(provider)} make Pulumi delete the namespace ${namespace} and ` +
    "everything in it, including Secrets and volume claims"
  );
}

/** The old entries are deleted at the end of the next update that succeeds, so the state has to change first. */
function awaitingDelete(ctx: RunContext, provider: DeclaredProvider, namespace: string): CosiError {
  const stack = `--stack ${shellWord(ctx.state.name ?? provider.urn.split("::")[0]?.split(":").at(-1) ?? "")}`;
  return new CosiError(
    "ProviderReplaced",
    `The kubernetes provider ${nameOf(provider)} has been replaced, so the namespace ${namespace} awaits its deletion ` +
      "with everything in it, including Secrets and volume claims. It still exists, but any further " +
      "update can delete it. Leave the program as it is, and repair the state first:\n" +
      `  node_modules/.bin/pulumi-cosi repair-provider ${stack} --provider ${shellWord(provider.urn)} | pulumi stack import ${stack}\n` +
      `Then give the provider a clusterIdentifier, and run pulumi up. ${move}`,
  );
}
