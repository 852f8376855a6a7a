import * as fs from "node:fs";
import * as path from "node:path";
import { dump } from "js-yaml";
import { stringAt } from "../../../provider/kubernetes/fields";
import { bucketAccessKind, bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { moveSteps } from "../../../provider/models/objectstorage-v1alpha2/moved";
import { errorText } from "../../../provider/util/error-text";
import type { Terminal } from "../../command";
import { exitCodes } from "../../exit-codes";
import { InputError } from "../../input";
import { oneLine, printable } from "../../printable";
import type { ClusterLists } from "../cluster-lists";
import { planMove } from "./objects";
import { creationScript, listedFile, listedText, moveListing, objectsFile, removalScript } from "./scripts";

const maxNamedBuckets = 5;

/** OS2-003: the new sidecar exits on any other name, although the CRDs accept more. */
const driverNamePattern = /^[a-z]([a-z0-9-]*[a-z0-9])?(\.[a-z]([a-z0-9-]*[a-z0-9])?)*$/;

/** `import-claims --to v1alpha2`. @param source Names the input in messages. */
export function runMove(source: string, lists: ClusterLists, folder: string, terminal: Terminal): number {
  requireMovable(source, lists);
  const { objects, accounts, skipped, classStacks } = planMove(lists);
  for (const { claim, reason } of oneLine(skipped)) terminal.err(printable(`left out: ${claim} ${reason}\n`));
  const count = (kind: string) => objects.filter((object) => object.kind === kind).length;
  if (count(bucketClaimKind.kind) === 0)
    throw new InputError(`${source} has no BucketClaim that can be moved, so nothing is written`);
  const { buckets, bucketClaims, bucketAccesses, bucketClasses, bucketAccessClasses } = lists;
  const files = {
    [objectsFile]: objects.map((object) => dump(object, { noRefs: true })).join("---\n"),
    [listedFile]: listedText(
      [buckets, bucketClaims, bucketAccesses, bucketClasses, bucketAccessClasses].flat(),
    ),
    "create-v1alpha2.sh": creationScript(accounts),
    // It comes last, so that an interrupted run leaves no way to delete objects that could not be created again.
    "remove-v1alpha1.sh": removalScript,
  };
  writeFolder(folder, files);
  const lines = [
    `Claims: ${count(bucketClaimKind.kind)}, accesses: ${count(bucketAccessKind.kind)}, left out: ${skipped.length}`,
    `Written to ${folder}: ${Object.keys(files).join(", ")}`,
    ...oneLine(classStacks).map(
      (stack) => `The stack ${stack} declares classes, and must create them again.`,
    ),
    `Continue with step 3 of ${moveSteps}.`,
  ];
  terminal.out(printable(`${lines.join("\n")}\n`));
  return skipped.length === 0 ? exitCodes.ok : exitCodes.leftOut;
}

function requireMovable(source: string, { buckets, bucketClaims, hasV1alpha2 }: ClusterLists): void {
  if (hasV1alpha2)
    throw new InputError(`${source} has objects of v1alpha2 already. Use a list from before the upgrade.`);
  if (bucketClaims.length === 0 || buckets.length === 0) {
    const kind = bucketClaims.length === 0 ? "BucketClaim" : "Bucket";
    throw new InputError(`${source} has no ${kind} of v1alpha1. Use the output of ${moveListing}`);
  }
  const unusable = buckets
    .map((bucket) => stringAt(bucket, "spec", "driverName") ?? "")
    .find((name) => !driverNamePattern.test(name));
  if (unusable !== undefined) {
    throw new InputError(
      `COSI 0.3 cannot run a driver named ${JSON.stringify(unusable)}: each part of a name must be in lower case, and start with a letter. ` +
        `Check that the driver still manages its buckets and accounts under a valid name. Then write that name into ${source}.`,
    );
  }
  // The CRD's default is Retain. A value that we do not understand never counts as safe.
  const names = buckets
    .filter((bucket) => (stringAt(bucket, "spec", "deletionPolicy") ?? "Retain") !== "Retain")
    .map(({ metadata }) => metadata.name);
  if (names.length === 0) return;
  const more = names.length > maxNamedBuckets ? ` and ${names.length - maxNamedBuckets} more` : "";
  throw new InputError(
    `These Buckets lack the policy Retain, so the upgrade could delete their data: ${names.slice(0, maxNamedBuckets).join(", ")}${more}. ` +
      `Set Retain on every Bucket (step 1 of ${moveSteps}), and list the objects again.`,
  );
}

/** After the removal script has run, the files of an earlier run are the only record of the claims. So none is replaced. */
function writeFolder(folder: string, files: Readonly<Record<string, string>>): void {
  const existing = Object.keys(files).find((name) => fs.existsSync(path.join(folder, name)));
  if (existing !== undefined)
    throw new InputError(`${path.join(folder, existing)} already exists. Use another folder with --out.`);
  try {
    fs.mkdirSync(folder, { recursive: true });
    for (const [name, text] of Object.entries(files))
      fs.writeFileSync(path.join(folder, name), text, { flag: "wx" });
  } catch (error) {
    throw new InputError(`the files cannot be written to ${folder}: ${errorText(error)}`);
  }
}
