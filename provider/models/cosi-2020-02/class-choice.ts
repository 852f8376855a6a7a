import type { KubernetesClient } from "../../kubernetes/client";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe } from "../../kubernetes/object";
import type { RunContext } from "../../run/context";
import { wrongDriver } from "../cosi-proposals/objects";
import type { ApiProtocol } from "../cosi-proposals/protocols";
import { classNameOf, type ContentInputs } from "./content-state";
import type { Kinds } from "./kinds";
import { readClass } from "./records";
import { caseOfClass, type BucketCase, type BucketClassCopy } from "./specs";

export interface ChosenClass {
  readonly bucketClass: BucketClassCopy;
  readonly bucketCase: BucketCase;
}

/**
 * Resolves and validates a Bucket's class, from the program or from the cluster.
 *
 * @param hasContent The BucketContent exists, so the class's current provisioner no longer matters.
 */
export async function chooseClass(
  ctx: RunContext,
  client: KubernetesClient,
  kinds: Kinds,
  inputs: ContentInputs,
  hasContent: boolean,
): Promise<ChosenClass> {
  const found = inputs.bucketClass ?? (await lookUp(client, kinds, inputs));
  const subject = describe(kinds.bucket, inputs.bucket);
  const bucketCase = caseOfClass(found);
  if (bucketCase === undefined) {
    throw new RejectedError(
      "IncompatibleClass",
      `${subject}: BucketClass ${found.name} has secretRef but no bucketIdentifier. Set both or neither.`,
    );
  }
  requireDriverForCase(ctx, subject, found, bucketCase, inputs);
  if (bucketCase !== "static" && !hasContent) {
    if (found.provisioner !== (inputs.provisioner ?? null)) {
      throw new RejectedError(
        "IncompatibleClass",
        wrongDriver(subject, found.name, found.provisioner, inputs.provisioner),
      );
    }
    requireKnownVersion(found, inputs);
  }
  if (!supports(found.supportedProtocols, inputs.requestProtocol)) {
    throw new RejectedError(
      "IncompatibleClass",
      `${subject} requests protocol "${inputs.requestProtocol}", but BucketClass ${found.name} supports ` +
        `${found.supportedProtocols.map((name) => JSON.stringify(name)).join(", ") || "none"}. Change requestProtocol or the class.`,
    );
  }
  return { bucketClass: retainIfExisting(ctx, found, bucketCase), bucketCase };
}

async function lookUp(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: ContentInputs,
): Promise<BucketClassCopy> {
  const name = classNameOf(inputs);
  const object = await client.get(kinds.bucketClass, { name });
  if (object !== undefined) return readClass(object);
  throw new RejectedError(
    "ClassNotFound",
    `${describe(kinds.bucket, inputs.bucket)}: BucketClass "${name}" does not exist. Create it or correct bucketClassName.`,
  );
}

function requireDriverForCase(
  ctx: RunContext,
  subject: string,
  { name, provisioner }: BucketClassCopy,
  bucketCase: BucketCase,
  inputs: ContentInputs,
): void {
  if (bucketCase === "static") {
    if (!inputs.isManaged) {
      // For a class in the program, the component has already warned.
      if (provisioner !== null && (inputs.bucketClass ?? null) === null)
        ctx.log.warn("BucketClass", name, staticWarning(provisioner));
      return;
    }
    throw new RejectedError(
      "IncompatibleClass",
      `${subject}: driver is set, but BucketClass ${name} is static. Remove driver.`,
    );
  }
  if (!inputs.isManaged) {
    throw new RejectedError(
      "IncompatibleClass",
      `${subject}: driver is missing, but BucketClass ${name} is ${bucketCase}. Set driver to the Driver of ${JSON.stringify(provisioner)}.`,
    );
  }
}

/** The BucketContent schema would reject an invalid version only after the grant. */
function requireKnownVersion(
  { name, bucketIdentifier }: BucketClassCopy,
  { requestProtocol }: ContentInputs,
): void {
  const { signatureVersion = "" } = bucketIdentifier ?? {};
  if (requestProtocol !== "s3" || ["", "V2", "V4"].includes(signatureVersion)) return;
  throw new RejectedError(
    "IncompatibleClass",
    `bucketIdentifier of BucketClass ${name} has signatureVersion ${JSON.stringify(signatureVersion)}. Use "V2" or "V4".`,
  );
}

/** K02-062: a static class calls no driver, even if it names one. */
export function staticWarning(provisioner: string): string {
  return `has bucketIdentifier and secretRef, so its buckets are static: the provisioner ${JSON.stringify(provisioner)} is not called`;
}

/** K02-033, K02-054: an existing bucket is never deleted, regardless of its class. */
function retainIfExisting(ctx: RunContext, found: BucketClassCopy, bucketCase: BucketCase): BucketClassCopy {
  if (bucketCase === "greenfield" || found.releasePolicy === "Retain") return found;
  ctx.log.warn(
    "BucketClass",
    found.name,
    `has releasePolicy Delete and is ${bucketCase}. Existing buckets are never deleted, so Retain applies.`,
  );
  return { ...found, releasePolicy: "Retain" };
}

/** K02-051: protocol names are case-insensitive. */
export function supports(supportedProtocols: readonly string[], protocol: ApiProtocol): boolean {
  return supportedProtocols.some((known) => known.toLowerCase() === protocol.toLowerCase());
}
