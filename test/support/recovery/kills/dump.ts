import { isRecord } from "../../../../provider/util/values";
import { keyWrittenAtAnnotation, writtenAtAnnotation } from "../../../../provider/kubernetes/names";
import { secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { hasOwnerAnnotation } from "../../../../provider/kubernetes/ownership";
import { accountsOf } from "../../../../provider/lifecycle/account-record";
import type { Cluster } from "../../kubernetes/cluster";
import type { Stack } from "../../stack";
import type { Backend } from "./backend";
import { Placeholders } from "./placeholders";
import { dumpState } from "./state-dump";
import type { Subject } from "./subject";

/** A snapshot that is comparable between runs. UIDs, times and secrets are replaced with placeholders. */
export interface Dump {
  /** The finalizers, annotations, owner, spec, status and data keys of every object in the stack. */
  readonly objects: unknown;
  /** The backend's buckets and accounts, and whether each access's valid key matches its Secrets. */
  readonly store: StoreDump;
  /** The resources with their stored properties, and pending operations. */
  readonly state: unknown;
}

/** The contents of the backend. */
export interface StoreDump {
  /** Buckets or databases. */
  readonly buckets: readonly string[];
  /** Orphaned accounts. */
  readonly usersWithoutAccess: readonly string[];
  /** One entry per access. */
  readonly accounts: readonly { readonly liveKeys: number; readonly inSecret: boolean }[];
}

/** A program and its environment. */
export interface DumpSource {
  readonly subject: Subject;
  readonly cluster: Cluster;
  readonly backend: Backend;
  readonly stack: Stack;
  readonly namespace: string;
  /** `<organization>/<project>/<stack>`. */
  readonly owner: string;
}

/**
 * Takes a snapshot of everything that a program created.
 *
 * @param rename Normalizes values that differ between lanes.
 */
export async function takeDump(place: DumpSource, rename: (text: string) => string): Promise<Dump> {
  const objects = await objectsOf(place);
  const living = objects.flatMap(({ metadata: { uid } }) => uid ?? []);
  const state = await dumpState(place.stack, living);
  const store = await storeOf(place, objects);
  const renamed = <T>(value: T): T => JSON.parse(rename(JSON.stringify(value))) as T;
  return new Placeholders().apply({
    objects: sorted(renamed(objects.map(essence)), ({ kind, namespace = "", name }) =>
      [kind, namespace, name].join(" "),
    ),
    store: renamed(store),
    state: { ...state, resources: sorted(renamed(state.resources), ({ urn }) => urn) },
  });
}

function sorted<T>(values: readonly T[], keyOf: (value: T) => string): T[] {
  return [...values].sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
}

/** The objects in the namespaces, and the cluster-scoped objects that the stack wrote. */
async function objectsOf({ subject, cluster, namespace, owner }: DumpSource): Promise<KubernetesObject[]> {
  const namespaces = subject.namespaces(namespace);
  const lists = [...subject.kinds, secretKind].map(async (kind) =>
    (await cluster.client.list(kind)).map((object) => ({ ...object, kind: kind.kind })),
  );
  const all = (await Promise.all(lists)).flat();
  return all.filter(
    (object) => namespaces.includes(object.metadata.namespace ?? "") || hasOwnerAnnotation(object, owner),
  );
}

interface Essence {
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
  readonly [aspect: string]: unknown;
}

/** The fields of an object that a run determines. */
function essence(object: KubernetesObject): Essence {
  const { kind = "", metadata, data, status, spec } = object as KubernetesObject & Record<string, unknown>;
  const { namespace, name, uid, finalizers = [], annotations = {}, deletionTimestamp } = metadata;
  return {
    kind,
    namespace,
    name,
    uid,
    finalizers: [...finalizers].sort(),
    // A Secret gets these two times only with a second key, which a recovery may grant.
    marks: Object.keys(annotations)
      .filter((key) => key !== writtenAtAnnotation && key !== keyWrittenAtAnnotation)
      .sort(),
    owners: metadata.ownerReferences ?? [],
    terminating: deletionTimestamp !== undefined,
    spec,
    status: isRecord(status) && "accountID" in status ? { ...status, accountID: "an account" } : status,
    accounts: accountsOf(object).map((account) => account.state),
    dataKeys: isRecord(data) ? Object.keys(data).sort() : [],
  };
}

async function storeOf(
  { subject, backend }: DumpSource,
  objects: readonly KubernetesObject[],
): Promise<StoreDump> {
  const present = await backend.accounts();
  const accesses = await subject.accesses(objects, present);
  return {
    buckets: await backend.buckets(),
    usersWithoutAccess: present
      .map(({ name }) => name)
      .filter((name) => !accesses.some(({ user }) => user === name)),
    accounts: await Promise.all(
      accesses.map(async ({ user, keysInSecrets }) => {
        const account = present.find(({ name }) => name === user);
        const liveKeys = account?.liveKeys ?? 0;
        const accepted = await Promise.all(
          keysInSecrets.map(async (key) => key !== undefined && (await account?.accepts(key)) === true),
        );
        return { liveKeys, inSecret: liveKeys === 1 && !accepted.includes(false) };
      }),
    ),
  };
}
