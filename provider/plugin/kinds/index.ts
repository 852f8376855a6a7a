import type { ResourceKind } from "../kind";
import { bucketAccessKind, deploymentAccessKind } from "./access";
import { bucketKind, deploymentKind } from "./bucket";
import { driverKind } from "./driver";
import { CosiError } from "../../util/errors";

/** The plugin's name and the first part of its type tokens. */
export const packageName = "cosi";

const kinds: readonly ResourceKind[] = [
  driverKind,
  bucketKind,
  bucketAccessKind,
  deploymentKind,
  deploymentAccessKind,
];

/** Looks up a resource kind by its type token. */
export function kindOf(token: string): ResourceKind {
  const found = kinds.find(({ type }) => token === `${packageName}:index:${type}`);
  if (found !== undefined) return found;
  const known = kinds.map(({ type }) => `${packageName}:index:${type}`).join(", ");
  throw new CosiError(
    "InvalidArgument",
    `Unknown resource type ${JSON.stringify(token)}. Use one of ${known}.`,
  );
}
