import {
  bucketAccessClassKind,
  bucketClassKind,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import type { ControllerEnvironment } from "../../support/models/controller-mode/environment";

/** Creates the classes of the example's `StoragePlatform` for development, as the platform's own stack would. */
export async function createAcmeClasses({ client, driverName }: ControllerEnvironment): Promise<void> {
  await client.create(bucketClassKind, {
    metadata: { name: "acme-small" },
    driverName,
    deletionPolicy: "Delete",
    parameters: { maxSize: "10G" },
  });
  for (const [name, accessMode] of Object.entries({ "acme-read-write": "rw", "acme-read-only": "ro" })) {
    const fields = { driverName, authenticationType: "Key", parameters: { accessMode } };
    await client.create(bucketAccessClassKind, { metadata: { name }, ...fields });
  }
}
