import { decodeState } from "../../../../provider/pulumi/state-properties";
import { isRecord } from "../../../../provider/util/values";
import type { Stack } from "../../stack";

/** State properties that are random, time-dependent, or derived from other parts of the snapshot. */
const unsteady = new Set([
  "__provider",
  "seed",
  "__lineageId",
  "accountId",
  "kubeconfig",
  "grantedAt",
  "__adoptedAt",
  "rotationSince",
  "checksum",
  // The history of a claim's replacements, which depends on the stack's earlier commands.
  "formerBuckets",
]);

const guard = ":NameGuard::";

/**
 * The parts of a stack's state that are equal between runs.
 *
 * @param living The UIDs of the existing objects.
 */
export async function dumpState(
  stack: Stack,
  living: readonly string[],
): Promise<{ pending: string[]; resources: { urn: string; [aspect: string]: unknown }[] }> {
  const { text } = await stack.state();
  const { deployment } = JSON.parse(text) as {
    deployment: { resources?: StateResource[]; pending_operations?: { type: string }[] };
  };
  const { resources = [], pending_operations: pending = [] } = deployment;
  const others = JSON.stringify(resources.filter(({ urn }) => !urn.includes(guard)));
  const unknown = living.filter((uid) => !others.includes(uid));
  return {
    // Pulumi keeps an interrupted create as pending until a refresh, even if it later succeeds.
    pending: pending.map(({ type }) => type).filter((type) => type !== "creating"),
    resources: resources.map(({ urn, id, delete: deleting = false, initErrors = [], outputs = {} }) => ({
      urn: urn.slice(urn.indexOf("::program::")),
      ...(urn.includes("pulumi:providers:") ? {} : { id }),
      deleting,
      initErrors,
      // @pulumi/kubernetes stores a copy of the object that depends on timing.
      ...(urn.includes("pulumi-nodejs:dynamic")
        ? { outputs: dumped(urn, decodeState(outputs), unknown) }
        : {}),
    })),
  };
}

interface StateResource {
  readonly urn: string;
  readonly id?: string;
  readonly delete?: boolean;
  readonly initErrors?: readonly string[];
  readonly outputs?: object;
}

/**
 * A name guard records its object's UID on refresh, or when a run finds the object. After a replacement, the
 * UID is stale until the next refresh. It counts as a difference only if the rest of the state does not know
 * that object.
 */
function dumped(urn: string, outputs: object, unknown: readonly string[]): unknown {
  const entries = Object.entries(outputs).filter(
    ([key, value]) =>
      key !== "uid" || !urn.includes(guard) || (typeof value === "string" && unknown.includes(value)),
  );
  return normalize(Object.fromEntries(entries));
}

function normalize(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalize);
  if (!isRecord(value)) return value;
  if ("ciphertext" in value) return "secret";
  const entries = Object.entries(value).filter(([key]) => !unsteady.has(key));
  return Object.fromEntries(entries.map(([key, each]) => [key, normalize(each)]));
}
