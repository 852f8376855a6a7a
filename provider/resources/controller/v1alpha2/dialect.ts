// Before the tag v0.3.0-rc1, upstream's v1alpha2 had other fields, other Secret keys and other numbers for its modes.
import { fieldAt } from "../../../kubernetes/fields";
import { apiVersion, bucketAccessKind } from "../../../models/objectstorage-v1alpha2/kinds";
import { CosiError } from "../../../util/errors";
import { ifAllowed, type Operation } from "../kind";

/** OS2-012. A team may not read the CRD, but every user may read its schema by default. */
export async function requireTaggedApi({ client, warnings }: Operation): Promise<void> {
  const schema = await client.once(`schema of ${apiVersion}`, () =>
    ifAllowed(client.schemaOf(bucketAccessKind)),
  );
  if (schema === undefined || schema === null) {
    warnings.warn(
      `skipped the check that ${apiVersion} is that of COSI v0.3.0-rc1 or later, because its OpenAPI schema cannot be read. ` +
        "With an earlier controller, the update fails only after timeoutSeconds.",
      "*",
    );
  } else if (fieldAt(schema, "properties", "status", "properties", "readyToUse") !== undefined) {
    throw new CosiError(
      "UnusableCrd",
      `The cluster's ${apiVersion} is older than COSI v0.3.0-rc1: its BucketAccess has status.readyToUse. Nothing was created. ` +
        "Have your platform team install the CRDs, the controller and the sidecar of v0.3.0-rc1, or use an AppBucket with a driver.",
    );
  }
}
