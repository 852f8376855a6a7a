import { kindFields } from "../../policy/resources/inspected-resource";
import { valueAt } from "../../policy/resources/properties";
import type { Role } from "../../provider/models/descriptor";
import { resourceTypes, typeName } from "../../provider/models/descriptors";
import { isRecord } from "../../provider/util/values";
import { isControlled } from "../review/controller";
import { waitingKeys } from "../review/old-keys";
import type { PlannedState } from "../review/preview";
import { driverOf, hasBundledDriver, isAccessType, isDataType } from "../review/resources";
import { hiddenOrValue, knownProperties, readable, readableText } from "../review/values";
import { describeDeletion } from "./deletion";
import { roleOf, type Members } from "./membership";
import type { Change, GraphResource } from "./resources";
import type { Node } from "./stack-graph";

/** URNs deleted by the previewed update, and by a destroy after it. */
export interface DeletedUrns {
  readonly now: ReadonlySet<string>;
  readonly later: ReadonlySet<string>;
}

/** @param steps The destroy step of each resource. */
export function nodeOf(
  { head, all }: Members,
  steps: ReadonlyMap<string, number>,
  deleted: DeletedUrns,
  protectedUrns: ReadonlySet<string>,
): Node {
  const { role, kind } = roleOf(head.type) ?? { role: "workload", kind: typeName(head.type) };
  const object = head.isComponent ? objectOf(kind, all) : head;
  const account = role === "access" ? (all.find(isAccount) ?? object) : undefined;
  const actor = account ?? object;
  const identity = objectName(object.state.inputs);
  const change = changeOf(head, all);
  const noun = nounOf(head);
  const isBackendObject = role === "bucket" || kind === "account";
  const step = steps.get(actor.urn);
  // A controller-mode claim has no separate bucket node.
  const actsAs = isDataType(actor.type) ? "bucket" : role;
  const isPlanned = actor.change !== undefined && actor.change !== "deleted";
  const effect = describeDeletion(actsAs, { state: actor.state, isPlanned, deleted: deleted.later }, noun);
  // A component leaves its key unprotected for rotations. Its other children block the deletion.
  const isBlocked = actor.isProtected || (isAccount(actor) && protectedUrns.has(actor.parent ?? ""));
  const onDestroy = isBlocked ? { ...effect, text: `${effect.text}; blocked by protect` } : effect;
  const onUpdate = change === "deleted" || change === "replaced" ? actor.before : undefined;
  return {
    id: head.urn,
    role,
    kind: role === "bucket" ? noun : kind,
    name: isBackendObject ? (backendId(actor) ?? head.name) : (identity.name ?? head.name),
    namespace:
      isBackendObject || isClusterScoped(role) ? undefined : (identity.namespace ?? namespaceAmong(all)),
    store: isBackendObject && actor.isKnown ? storeName(actor.state) : undefined,
    account: account === undefined || isBackendObject ? undefined : backendId(account),
    className: classNameOf(object),
    details: [
      ...(isControlled(object) ? controllerDetails(object) : []),
      ...detailsOf(role, object.state),
      ...waitingKeys(actor.state).map(({ accountId }) => `old account ${accountId} still valid`),
      ...(head.isPending ? ["pending deletion by the next up"] : []),
    ],
    change,
    onUpdate:
      onUpdate === undefined
        ? undefined
        : describeDeletion(actsAs, { state: onUpdate, isPlanned: false, deleted: deleted.now }, noun),
    onDestroy: change === "deleted" || step === undefined ? undefined : { ...onDestroy, step },
  };
}

/** Only the bundled driver's deployments are known to be databases. */
function nounOf({ type, urn, state }: GraphResource): string {
  if (!type.endsWith(":Deployment")) return "bucket";
  return hasBundledDriver(state) || urn.includes(":AppDatabase$") ? "database" : "deployment";
}

function isAccount({ type }: GraphResource): boolean {
  return isAccessType(type);
}

function classNameOf({ type, state }: GraphResource): string | undefined {
  const { className = [] } = resourceTypes.get(type)?.fields ?? kindFields(typeName(type));
  return className.map((path) => readable(valueAt(state.inputs, path))).find((name) => name !== undefined);
}

function controllerDetails({ state }: GraphResource): string[] {
  const bucket = readableText(state, "bucketId", "bucketName");
  return ["controller mode", ...(bucket === undefined ? [] : [`bucket ${bucket}`])];
}

/** The child that writes a component's Kubernetes object, or else its first child. */
function objectOf(kind: string, all: readonly GraphResource[]): GraphResource {
  const [head, ...inside] = all.toSorted((one, other) => Number(other.isComponent) - Number(one.isComponent));
  const written = inside.find(({ type }) => type.startsWith("kubernetes:") && typeName(type) === kind);
  const dynamic = inside.find(({ type }) => resourceTypes.get(type)?.writesObject === true);
  const found = written ?? dynamic ?? inside.find(({ isComponent }) => !isComponent) ?? head;
  if (found === undefined) throw new Error(`${kind} has no resource`);
  return found;
}

function objectName(inputs: PlannedState["inputs"]): {
  name: string | undefined;
  namespace: string | undefined;
} {
  const { metadata } = inputs;
  const identity = isRecord(metadata) ? metadata : inputs;
  const { bucket, content, secretName } = inputs;
  const ofBucket = isRecord(bucket) ? bucket["namespace"] : undefined;
  return {
    name: readable(identity["name"]) ?? readable(secretName) ?? readable(content),
    namespace: readable(identity["namespace"]) ?? readable(ofBucket),
  };
}

/** @pulumi/kubernetes adds the namespace `default` to cluster-scoped objects whose CRD is not installed yet. */
function isClusterScoped(role: Node["role"]): boolean {
  return role === "driver" || role === "class" || role === "static";
}

/** Fallback for a component whose own object does not show a namespace. */
function namespaceAmong(all: readonly GraphResource[]): string | undefined {
  const namespaces = all.map(({ state }) => objectName(state.inputs).namespace);
  return namespaces.find((namespace) => namespace !== undefined);
}

const bucketIds = ["bucketId", "deploymentId", "existingBucketId", "existingDeploymentId", "name"];
const accountIds = ["accountId", "name"];

/** The driver's ID, or the requested name until the ID is known. */
function backendId(resource: GraphResource): string | undefined {
  const fields = isAccount(resource) ? accountIds : bucketIds;
  return readableText(resource.state, ...fields);
}

function detailsOf(role: Role, state: PlannedState): string[] {
  if (role === "driver") {
    const name = readableText(state, "driverName");
    return name === undefined ? [] : [name];
  }
  if (role !== "class") return [];
  const policies = ["deletionPolicy", "releasePolicy", "reclaimPolicy"];
  return policies.flatMap((field) => {
    const policy = readable(state.inputs[field] ?? valueAt(state.inputs, `spec.${field}`));
    return policy === undefined ? [] : [`${field} ${policy}`];
  });
}

/** Summarizes the changes of a component and its children. */
function changeOf({ change }: GraphResource, all: readonly GraphResource[]): Change | undefined {
  if (change !== undefined) return change;
  const changes = new Set(all.map((member) => member.change).filter((each) => each !== undefined));
  if (changes.has("replaced")) return "replaced";
  return changes.size === 0 ? undefined : "changed";
}

/** The address of a resource's store, or the name of its driver if the Driver's inputs do not show one. */
export function storeName(state: PlannedState): string {
  const at = (path: string) => hiddenOrValue(knownProperties(state), `driver.${path}`);
  for (const input of ["s3", "postgres"]) {
    const [name, namespace] = ["name", "namespace"].map((key) => readable(at(`${input}.service.${key}`)));
    if (name !== undefined && namespace !== undefined) return `${name}.${namespace}.svc`;
  }
  const [host, port] = [readable(at("postgres.host")), at("postgres.port")];
  if (host !== undefined) return typeof port === "number" ? `${host}:${port}` : host;
  const region = readable(at("s3.region"));
  if (region !== undefined && (at("s3.endpoint") ?? at("s3.service")) === undefined)
    return `Amazon S3 ${region}`;
  return URL.parse(readable(at("s3.endpoint")) ?? "")?.host ?? driverOf(state);
}
