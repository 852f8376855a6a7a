import type { KubernetesKind, KubernetesObject } from "../../../../provider/kubernetes/object";
import type { RpcName, RpcPaths } from "../../faults/rpc-proxy";
import type { Backend, BackendAccount } from "./backend";
import type { Command } from "./commands";

/** The program options that commands can change. Each subject uses a subset. */
export interface ProgramChoice {
  /** Changing this replaces the request, the bucket and the access. */
  readonly bucketClass: "gold" | "silver";
  /** Changing this replaces the access. */
  readonly accessClass: "keys" | "spare";
  /** The rotation trigger of the access. @default none */
  readonly rotation?: string;
  /** A second request bound to the bucket, with or without the original request. @default none */
  readonly guest?: "beside" | "alone";
  /** Whether the bucket's Secret uses its second name. Changing this moves the Secret. @default false */
  readonly isSecretMoved?: boolean;
  /** Whether the bucket uses its second configuration. Changing this calls the driver. @default false */
  readonly isConfigChanged?: boolean;
}

export const initialChoice: ProgramChoice = { bucketClass: "gold", accessClass: "keys" };

/** An access read from the cluster. */
export interface FoundAccess {
  /** The name of its backend account; `undefined` if none matches. */
  readonly user: string | undefined;
  /** The key in each Secret that should hold it; `undefined` where it is missing. */
  readonly keysInSecrets: readonly (string | undefined)[];
}

/** An API model under kill testing: its program, its commands, and how to read their results. */
export interface Subject {
  /** The display name. */
  readonly name: string;
  /** The API model's name in the state. */
  readonly model: string;
  /** The package export that contains its components. */
  readonly module: string;
  /** `<group>/<version>` of its objects. */
  readonly apiVersion: string;
  /** Kinds of its objects. */
  readonly kinds: readonly KubernetesKind[];
  readonly rpcPaths: RpcPaths;
  /** Starts a backend for one lane. */
  startBackend(): Promise<Backend>;
  /** In a valid execution order. */
  readonly commands: readonly Command[];
  /** Namespaces of a program; each begins with the given name. */
  namespaces(namespace: string): readonly string[];
  /**
   * The program source. Cluster-scoped names include the namespace, so that several programs can coexist.
   *
   * @param endpoint The driver's endpoint.
   */
  programText(namespace: string, endpoint: string, choice: ProgramChoice): string;
  /** Normalizes the parts of object names that are random or depend on `choice`. */
  normalizeNames(text: string, choice: ProgramChoice): string;
  /**
   * Finds the accesses among a program's objects.
   *
   * @param accounts All backend accounts.
   */
  accesses(
    objects: readonly KubernetesObject[],
    accounts: readonly BackendAccount[],
  ): readonly FoundAccess[] | Promise<readonly FoundAccess[]>;
  /** The credentials in a response, by name. Empty if it issues none. */
  secretsOfReply(rpc: RpcName, reply: Uint8Array): (readonly [name: string, value: unknown])[];
}

/** Replaces class names with placeholders that show whether each class is in use. */
export function withoutClasses(text: string, { bucketClass, accessClass }: ProgramChoice): string {
  return text
    .replace(/\b(?:gold|silver)\b/g, (name) => (name === bucketClass ? "claimed" : "unclaimed"))
    .replace(/\b(?:keys|spare)\b/g, (name) => (name === accessClass ? "used" : "unused"));
}

/** A decoded Secret value. */
export function dataOf(secret: KubernetesObject | undefined, key: string): string | undefined {
  const data = secret?.["data"] as Record<string, string> | undefined;
  const encoded = data?.[key];
  return encoded === undefined ? undefined : Buffer.from(encoded, "base64").toString();
}
