import { setTimeout as pause } from "node:timers/promises";
import { Progress, wholeSeconds } from "../../driver/progress";
import type { KubernetesClient } from "../../kubernetes/client";
import { RefusedError } from "../../kubernetes/kubernetes-error";
import { describe, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { isOwnedByUid } from "../../kubernetes/ownership";
import type { BucketName } from "./names";
import type { SecretReference } from "./specs";
import type { RunContext } from "../../run/context";

/** K02-026. Pulumi does not pass `customTimeouts` to dynamic providers. */
const defaultSecretTimeoutSeconds = 120;
const pauseMs = 1_000;

/** Waits until no foreign Secret has the name. Returns this Bucket's Secret if it exists. */
export async function awaitSecretName(
  ctx: RunContext,
  client: KubernetesClient,
  secret: SecretReference,
  bucket: BucketName,
  timeoutSeconds: number | null = defaultSecretTimeoutSeconds,
): Promise<KubernetesObject | undefined> {
  const seconds = timeoutSeconds ?? defaultSecretTimeoutSeconds;
  const startedAt = Date.now();
  const progress = new Progress(ctx.log);
  for (;;) {
    const found = await client.get(secretKind, secret);
    if (found === undefined || isOwnedByUid(found, bucket.uid)) return found;
    const elapsed = Date.now() - startedAt;
    const subject = `${describe(secretKind, secret)} exists and is not owned by Bucket ${bucket.namespace}/${bucket.name}`;
    if (elapsed >= seconds * 1000) {
      throw new RefusedError(
        "ForeignObject",
        `${subject}. Waited ${wholeSeconds(elapsed)} (secretTimeout). Delete the Secret if it is unused, or change secretName.`,
      );
    }
    progress.report(elapsed, `${subject}; waiting for the name to become free (${wholeSeconds(elapsed)})`);
    await pause(Math.min(pauseMs, Math.max(seconds * 1000 - elapsed, 10)));
  }
}
