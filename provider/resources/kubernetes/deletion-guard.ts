import type * as pulumi from "@pulumi/pulumi";
import { type ArgsOf, objectProvider } from "../../lifecycle/object-provider";
import { DynamicResource } from "../../pulumi/resource";
import { identityChanges, isRecreated } from "../../kubernetes/identity";
import type { KubernetesKind } from "../../kubernetes/object";
import { diffResult } from "../../kubernetes/recorded";
import { requireOwnedForDelete } from "../../kubernetes/foreign-object";
import { type KubernetesTarget, targetOutput } from "../../kubernetes/target";
import { UnservedVersionError } from "../../kubernetes/unserved-version";
import { apiVersion as v1alpha2 } from "../../models/objectstorage-v1alpha2/kinds";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

interface WrittenReference {
  /** Omitted for cluster-scoped objects. */
  namespace?: string | undefined;
  name: string;
  /** Absent in a preview that cannot reach the cluster. */
  uid?: string | undefined;
}

interface DeletionGuardInputs {
  kubernetes?: KubernetesTarget | null | undefined;
  kind: KubernetesKind;
  object: WrittenReference;
  owner: string;
}

/**
 * Checks ownership just before a class or role is deleted. @pulumi/kubernetes deletes by name and would delete
 * a foreign replacement. The guard depends on the object, so Pulumi deletes the guard first. Buckets and
 * accesses check their own objects.
 */
export class DeletionGuard extends DynamicResource {
  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/kubernetes:DeletionGuard";

  constructor(name: string, args: ArgsOf<DeletionGuardInputs>, opts?: pulumi.CustomResourceOptions) {
    super("cosi/kubernetes", "DeletionGuard", "kubernetes/deletion-guard", name, { ...args }, opts);
  }
}

const inputKeys = [
  "kubernetes",
  "kind",
  "object",
  "owner",
] as const satisfies readonly (keyof DeletionGuardInputs)[];

export function createProvider(ctx: RunContext) {
  return objectProvider<DeletionGuardInputs, DeletionGuardInputs>(ctx, {
    type: "DeletionGuard",
    inputKeys,
    references: ["object"],

    diff(_id, olds, news) {
      // The guard must be deleted before its object is replaced.
      const replaces = identityChanges(olds, news, ["kind", "object"]);
      const isChanged = olds.owner !== news.owner || isRecreated(olds.object, news.object);
      return diffResult(olds, news, replaces, isChanged);
    },

    create(inputs) {
      return Promise.resolve({ id: inputs.object.uid ?? inputs.object.name, outs: outputsOf(inputs) });
    },

    update(_id, _olds, news) {
      return Promise.resolve({ outs: outputsOf(news) });
    },

    /** `NameGuard` detects a foreign object on refresh. */
    refresh: outputsOf,

    async delete(_id, { kubernetes, kind, object, owner }) {
      const client = await ctx.clusters.connect(kubernetes ?? {});
      const found = await client.get(kind, object).catch(ignoreIfUpgraded);
      requireOwnedForDelete(ctx.identity, kind, object, found, object.uid ?? "", { owner, kubernetes });
    },
  });
}

export const provider = createProvider(processContext);

/** OS2-060: the upgrade to v1alpha2 has deleted a class with its CRD. A class has no data or key to leave behind. */
function ignoreIfUpgraded(error: unknown): undefined {
  if (error instanceof UnservedVersionError && error.served.includes(v1alpha2)) return undefined;
  throw error;
}

function outputsOf(inputs: DeletionGuardInputs): DeletionGuardInputs {
  return { ...inputs, kubernetes: targetOutput(inputs.kubernetes) };
}
