import type { KubernetesClient } from "../../kubernetes/client";
import { changeMetadata } from "../../kubernetes/metadata";
import { labelValue } from "../../kubernetes/names";
import {
  type KubernetesKind,
  type KubernetesObject,
  hasFinalizer,
  type ObjectIdentity,
} from "../../kubernetes/object";

/** Set on an object while a bucket or account exists for it in the backend. */
export const finalizer = "cosi.io/finalizer";

/** For selecting objects only: the value is shortened to fit a label. */
export const provisionerLabel = "cosi.io/provisioner";

/** K02-017: empty for a static class without a provisioner. */
export function provisionerLabels(provisioner: string | null): Record<string, string> {
  const value = labelValue(provisioner ?? "");
  return value === "" ? {} : { [provisionerLabel]: value };
}

export async function setProvisionerLabel(
  client: KubernetesClient,
  kind: KubernetesKind,
  object: ObjectIdentity,
  provisioner: string | null,
): Promise<void> {
  const labels = provisionerLabels(provisioner);
  await changeMetadata(client, kind, object, ({ metadata }) => {
    const isLabelled = Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value);
    return metadata.uid !== object.uid || isLabelled ? undefined : { labels };
  });
}

export function isProtected(object: KubernetesObject): boolean {
  return hasFinalizer(object, finalizer);
}

/** The message for a class whose provisioner is not the request's driver. */
export function wrongDriver(
  subject: string,
  className: string,
  provisioner: string | null,
  driver: string | null | undefined,
): string {
  return (
    `${subject}: class ${className} is for provisioner ${JSON.stringify(provisioner)}, but the driver is ` +
    `${JSON.stringify(driver ?? null)}. Set driver to that provisioner's Driver.`
  );
}
