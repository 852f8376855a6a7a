// Draws who may do what: each Secret, the key in it, and the rights of that key on buckets and databases.
import { resourceTypes } from "../../provider/models/descriptors";
import { anonymousRights } from "../review/anonymous";
import { limitsOf, rightsOf, targetsOf } from "../review/declared-rights";
import { waitingKeys } from "../review/old-keys";
import { dataKindOf, grantsAtCreate, hasCredentials, isDataType } from "../review/resources";
import { secretsIn, writtenSecret } from "../review/secrets";
import { hiddenOrValue, readable } from "../review/values";
import { shortened, type Arrow, type Box, type Diagram } from "./diagram";
import { storeName } from "./nodes";
import type { Change, GraphResource } from "./resources";

/** A box that may be added several times. It names its own place, because frames would make the arrows cross. */
interface Part extends Pick<Box, "lines" | "shape"> {
  readonly key: string;
  readonly change?: Change | undefined;
}

type Link = readonly [from: Part, label: string, to: Part];

/** Buckets and keys have their names in the program, and Secrets those in the cluster. */
export function accessDiagram(resources: readonly GraphResource[]): Diagram {
  const sorted = resources.toSorted((one, other) => collator.compare(orderOf(one), orderOf(other)));
  const stores = sorted.filter(({ type }) => isDataType(type));
  const secrets = sorted.filter(isSecret);
  const ofKeys = sorted.filter(isKey).flatMap((key): Link[] => {
    const part = keyPart(key);
    return [
      ...secretsOf(key, secrets).map((secret): Link => [secret, "holds", part]),
      ...targetParts(key, stores).map(([rights, target]): Link => [part, rights, target]),
    ];
  });
  const ofAnyone = stores.flatMap((store): Link[] => {
    const rights = anonymousRights(store.type, store.state);
    return rights === undefined ? [] : [[anyone, rights, storePart(store)]];
  });
  return diagramOf([...ofKeys, ...ofAnyone], stores.map(storePart));
}

const collator = new Intl.Collator("en", { numeric: true });

const anyone: Part = { key: "anyone", lines: ["anyone", "without a key"], shape: "workload" };

function orderOf({ name, urn }: GraphResource): string {
  return `${name} ${urn}`;
}

function isKey({ type, state }: GraphResource): boolean {
  return hasCredentials(type) || (isDataType(type) && grantsAtCreate(state));
}

function isSecret({ type, state }: GraphResource): boolean {
  if (type === "kubernetes:core/v1:Secret") return true;
  return resourceTypes.get(type)?.writesSecret !== undefined && writtenSecret(state) !== undefined;
}

function keyPart(key: GraphResource): Part {
  const { urn, name, state, change, isPending } = key;
  const account = ["namespace", "name"].map((field) =>
    hiddenOrValue(state.inputs, `serviceAccount.${field}`),
  );
  const isRole = account[1] !== undefined;
  const noun = dataKindOf(key) === "deployment" ? "login" : isRole ? "role" : "key";
  const waiting = waitingKeys(state).length;
  const lines = [
    `${noun} ${name}`,
    ...(isRole ? [`ServiceAccount ${account.map((part) => readable(part) ?? "(unknown)").join("/")}`] : []),
    ...limitsOf(key),
    ...(waiting === 0 ? [] : [`${waiting} old ${noun}${waiting === 1 ? "" : "s"} still valid`]),
    ...(isPending ? ["pending deletion by the next up"] : []),
  ];
  return { key: `key ${urn}`, lines, shape: "object", change };
}

function storePart(store: GraphResource): Part {
  const { urn, name, state, change, isKnown, isPending } = store;
  const noun = dataKindOf(store) === "deployment" ? "database" : "bucket";
  const lines = [
    `${noun} ${name}`,
    ...(isKnown ? [`at ${storeName(state)}`] : []),
    ...(isPending ? ["pending deletion by the next up"] : []),
  ];
  return { key: urn, lines, shape: "store", change };
}

/** The Secrets that the stack writes from a key, or else the one that a controller writes. */
function secretsOf(key: GraphResource, secrets: readonly GraphResource[]): Part[] {
  const part = (id: string, name: string, namespace: string | undefined): Part => ({
    key: `Secret ${id}`,
    lines: [`Secret ${name}`, ...(namespace === undefined ? [] : [`namespace ${namespace}`])],
    shape: "workload",
  });
  const written = secrets
    .filter(({ dependsOn }) => dependsOn.includes(key.urn))
    .map(({ urn, name: logicalName, state, change }) => {
      const inMetadata = ["namespace", "name"].map((field) =>
        hiddenOrValue(state.inputs, `metadata.${field}`),
      );
      const [namespace, name] = (writtenSecret(state) ?? inMetadata).map(readable);
      return { ...part(urn, name ?? logicalName, namespace), change };
    });
  const referenced = written.length > 0 || key.isPending ? undefined : secretsIn([])(key.state);
  const [namespace, name] = referenced?.split("/") ?? [];
  return name === undefined ? written : [part(`${namespace}/${name}`, name, namespace)];
}

/** The buckets or the database of a key, each with the key's rights on it. */
function targetParts(key: GraphResource, stores: readonly GraphResource[]): [rights: string, target: Part][] {
  if (isDataType(key.type)) return [[rightsOf(key), storePart(key)]];
  const used = stores.filter(({ urn }) => key.dependsOn.includes(urn));
  const outside = (name: string): Part => {
    const title = `${dataKindOf(key) === "deployment" ? "database" : "bucket"} ${name}`;
    const lines = [title, `at ${storeName(key.state)}`, "outside this stack"];
    return { key: lines.join(), lines, shape: "store" };
  };
  return targetsOf(key, used).map(([rights, target]) => [
    rights,
    typeof target === "string" ? outside(target) : storePart(target),
  ]);
}

/** @param others Drawn even if nothing links to them. */
function diagramOf(links: readonly Link[], others: readonly Part[]): Diagram {
  const boxes = new Map<string, Box>();
  const idOf = ({ key, lines, shape, change }: Part): string => {
    const box = boxes.getOrInsertComputed(key, () => ({
      id: `n${boxes.size + 1}`,
      lines: [...lines.map(shortened), ...(change === undefined ? [] : [change.toUpperCase()])],
      shape,
      change,
      losesData: false,
      frame: undefined,
    }));
    return box.id;
  };
  const arrows = links.map(([from, label, to]): Arrow => ({
    from: idOf(from),
    to: idOf(to),
    label: shortened(label),
  }));
  for (const part of others) idOf(part);
  return { title: "Keys and their rights", frames: [], boxes: [...boxes.values()], arrows };
}
