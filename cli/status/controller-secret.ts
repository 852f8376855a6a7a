// OS2-046: at each start, the sidecar of v1alpha2 repeats every grant, and writes a new key if the driver returns one.
import { decoded, secretFormat } from "../../provider/kubernetes/data-object-format";
import type { KubernetesClient } from "../../provider/kubernetes/client";
import { secretKind } from "../../provider/kubernetes/object";
import type { ControlledOutputs } from "../../provider/resources/controller/state";
import type { Finding } from "./report";

/** The name of the controller's Secret, if it has another key than the one that the stack has copied for its workloads. */
export async function changedControllerSecret(
  client: KubernetesClient,
  { servedVersion, namespace, secretName: name, credentials }: ControlledOutputs,
): Promise<string | undefined> {
  if (servedVersion === undefined || name === undefined) return undefined;
  const secret = await client.get(secretKind, { namespace, name });
  const data = secret === undefined ? {} : decoded(secretFormat, secret);
  const pairs = [
    [data["AWS_ACCESS_KEY_ID"], credentials?.accessKeyId],
    [data["AWS_SECRET_ACCESS_KEY"], credentials?.accessSecretKey],
    [data["AZURE_STORAGE_SAS_TOKEN"], credentials?.accessToken],
  ];
  return pairs.some(([live, copied]) => Boolean(live) && live !== copied) ? name : undefined;
}

export function findingsOfControllerSecret(name: string | undefined): Finding[] {
  if (name === undefined) return [];
  const message =
    `The controller's Secret ${name} has another key than the one that the workloads get. A driver can replace a key ` +
    "whenever its sidecar restarts. Run `pulumi up --refresh` to give them the new key.";
  return [{ code: "changed-secret", summary: "key replaced", message }];
}
