import { isRecord } from "../../../../provider/util/values";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import type { RpcName } from "../../faults/rpc-proxy";
import { commonCommands, destroyArgs, upArgs, type Command } from "./commands";
import { withoutClasses, type FoundAccess, type ProgramChoice, type Subject } from "./subject";

/** The commands for API models that have a claim and an access, or their equivalents. */
export const claimedCommands: readonly Command[] = [
  ...commonCommands,
  {
    name: "rotate",
    from: ["standing"],
    to: "rotated",
    args: upArgs,
    change: (choice) => ({ ...choice, rotation: "now" }),
  },
  { name: "destroy", from: ["standing", "rotated"], to: "empty", args: destroyArgs },
];

/** A rotated account's name has a random suffix. */
const rotatedName = /(-r\d+)-[0-9a-f]{6}\b/g;

/** {@link Subject.normalizeNames} for these models. */
export function normalizeClaimNames(text: string, choice: ProgramChoice): string {
  return withoutClasses(text, choice).replaceAll(rotatedName, "$1");
}

/**
 * {@link Subject.accesses} for these models, where the access names its account and its Secret.
 *
 * @param kind The kind of the access objects.
 * @param keysIn Returns every occurrence of the key in a Secret.
 */
export function accessesOf(
  kind: KubernetesKind,
  keysIn: (secret: KubernetesObject | undefined) => FoundAccess["keysInSecrets"],
): Subject["accesses"] {
  return (objects) =>
    objects
      .filter((object) => object.kind === kind.kind)
      .map((access) => {
        const secretName = textOf(access["spec"], "credentialsSecretName");
        const secret = objects.find(
          (object) => object.kind === secretKind.kind && object.metadata.name === secretName,
        );
        return { user: textOf(access["status"], "accountID"), keysInSecrets: keysIn(secret) };
      });
}

function textOf(record: unknown, field: string): string {
  return isRecord(record) ? String(record[field]) : "";
}

/** A grant response in any contract that uses the cosi.v1alpha1 messages. */
interface Granted {
  readonly credentials: ReadonlyMap<string, { readonly secrets: ReadonlyMap<string, string> }>;
}

/** {@link Subject.secretsOfReply} for contracts whose grants issue credentials. */
export function secretsOfGrant(decode: (reply: Uint8Array) => Granted): Subject["secretsOfReply"] {
  return (rpc: RpcName, reply) =>
    rpc === "grant" ? [...decode(reply).credentials.values()].flatMap(({ secrets }) => [...secrets]) : [];
}
