// Compares the rights that a key was granted with those that its class gives now. An edit of a class changes no key.
import { isUnchecked, type Unknown } from "../../provider/keys/lineage";
import type { KubernetesClient } from "../../provider/kubernetes/client";
import { describe, type KubernetesKind, type KubernetesObject } from "../../provider/kubernetes/object";
import type { KubernetesTarget } from "../../provider/kubernetes/target";
import { groupOfModel, kindsOf } from "../../provider/models/deployment/kinds";
import { modelName as objectBucketModel, storageClassKind } from "../../provider/models/objectbucket/kinds";
import {
  bucketAccessClassKind,
  modelName as cosiModel,
} from "../../provider/models/objectstorage-v1alpha1/kinds";
import { effectiveParameters } from "../../provider/models/objectstorage-v1alpha2/access-modes";
import { adopted } from "../../provider/resources/bucket-access/adopting/existing-account";
import type { AccessOutputs } from "../../provider/resources/bucket-access/state";
import { grantedParameters } from "../../provider/resources/controller/class-drift";
import { ifAllowed } from "../../provider/resources/controller/kind";
import type { ControlledOutputs } from "../../provider/resources/controller/state";
import { storedKind } from "../../provider/resources/controller/versions";
import { gainedRights } from "../../provider/resources/gained-rights";
import { CosiError } from "../../provider/util/errors";
import { canonical } from "../../provider/util/values";
import { readable } from "../review/values";
import type { Finding } from "./report";
import { declaredRights, isDatabase, typed, type StoredAccess } from "./stored-access";

/** What a key can do although its class does not allow it. Absent if no class decides its rights. */
export type ExcessRights = readonly string[] | Unknown | undefined;

export class ClassObserver {
  /** Many accesses share a class, which is read once. */
  readonly #classes = new Map<string, Promise<KubernetesObject | null | undefined>>();

  constructor(private readonly connect: (target: KubernetesTarget) => Promise<KubernetesClient>) {}

  async excessRights(access: StoredAccess): Promise<ExcessRights> {
    const { kind, name, target = {} } = classOf(access);
    if (kind === undefined || name === undefined) return undefined;
    const key = canonical([target, kind, name]);
    const reading = this.#classes.getOrInsertComputed(key, () =>
      this.connect(target).then((client) => ifAllowed(client.get(kind, { name }))),
    );
    const shown = describe(kind, { name: declaredRights(access).className ?? name });
    const unknown = (reason: string) => ({ reason, isPermanent: true });
    try {
      const live = await reading;
      if (live === null)
        return unknown(`${shown} may not be read. That needs a ClusterRole with get on ${kind.plural}`);
      if (live === undefined) return unknown(`${shown} does not exist`);
      return (
        compare(access, live) ??
        unknown(`the state does not record the rights that ${shown} gave at the grant`)
      );
    } catch (error) {
      if (!(error instanceof CosiError)) throw error;
      return { reason: error.detail, isPermanent: false };
    }
  }
}

function compare(
  { source, entry, claimParameters }: StoredAccess,
  live: KubernetesObject,
): string[] | undefined {
  const parameters =
    source === "controller"
      ? grantedParameters(typed<ControlledOutputs>(entry), live)
      : (typed<AccessOutputs>(entry).parameters ?? {});
  // The cluster does not say whether a class's paths are secret, so none is quoted.
  const current = {
    parameters: { ...claimParameters, ...effectiveParameters(live) },
    secretParameters: true,
  };
  return parameters && gainedRights(current, { parameters }, { isKey: !isDatabase(entry) });
}

/** An operator's StorageClass has no rights, and an `existingAccount` never had those of its class. */
function classOf({ source, entry }: StoredAccess): {
  kind?: KubernetesKind | undefined;
  name?: string | undefined;
  target?: KubernetesTarget;
} {
  if (source === "controller") {
    const state = typed<ControlledOutputs>(entry);
    const { spec, kubernetes } = state;
    return {
      kind: storedKind(bucketAccessClassKind, state),
      name: readable(spec["bucketAccessClassName"]),
      target: kubernetes ?? {},
    };
  }
  const outputs = typed<AccessOutputs>(entry);
  const { objects, bucketAccessClassName: name } = outputs;
  if (objects === undefined || adopted(outputs) !== undefined) return {};
  const group = groupOfModel(objects.model);
  const kinds: Record<string, KubernetesKind> = {
    [cosiModel]: bucketAccessClassKind,
    [objectBucketModel]: storageClassKind,
  };
  const kind = group === undefined ? kinds[objects.model] : kindsOf(group).deploymentAccessClass;
  return { kind, name, target: objects.kubernetes };
}

export function findingsOfClass(access: StoredAccess, excess: ExcessRights): Finding[] {
  if (excess === undefined || isUnchecked(excess) || excess.length === 0) return [];
  const advice =
    access.entry.outputs["authenticationType"] === "IAM"
      ? "It has no key to rotate, so give the access a class with another name, and run `pulumi up`."
      : "Change rotation.trigger and run `pulumi up` to get a key with the rights of the class.";
  const message = `The account has rights that its class ${declaredRights(access).className ?? ""} no longer gives: ${excess.join("; ")}. ${advice}`;
  return [{ code: "wider-than-class", summary: "wider than class", message }];
}
