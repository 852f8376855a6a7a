import {
  DriverCreateBucketRequest,
  DriverCreateBucketResponse,
  DriverDeleteBucketRequest,
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, alwaysOkDriver, paths } from "../../cosi-v1alpha1";
import type { FakeDriver } from "../../fake-driver";
import type { Azurite, StoredPolicy } from "./azurite";

/**
 * A driver for tests. A bucket is a container, and an account is a stored access policy. Azure replaces all policies
 * of a container at once, so calls must not run in parallel.
 *
 * @param nextExpiry The expiry of a new account's token.
 */
export function azureDriver(azurite: Azurite, nextExpiry: () => Date): FakeDriver {
  async function policiesOf(container: string): Promise<StoredPolicy[]> {
    return (await azurite.administered(container).getAccessPolicy()).signedIdentifiers;
  }

  return alwaysOkDriver("azure.example.com")
    .on(paths.create, async (body) => {
      const { name } = DriverCreateBucketRequest.decode(body);
      await azurite.administered(name).createIfNotExists();
      const type = { $case: "azureBlob", value: { storageAccount: azurite.account } } as const;
      return DriverCreateBucketResponse.encode({ bucketId: name, bucketInfo: { type } }).finish();
    })
    .on(paths.delete, async (body) => {
      await azurite.administered(DriverDeleteBucketRequest.decode(body).bucketId).deleteIfExists();
      return answers.deleted();
    })
    .on(paths.grant, async (body) => {
      const { bucketId, name } = DriverGrantBucketAccessRequest.decode(body);
      const [container, policies] = [azurite.administered(bucketId), await policiesOf(bucketId)];
      let policy = policies.find(({ id }) => id === name);
      if (policy === undefined) {
        policy = { id: name, accessPolicy: { permissions: "racwdl", expiresOn: nextExpiry() } };
        await container.setAccessPolicy(undefined, [...policies, policy]);
      }
      const { search } = new URL(await container.generateSasUrl({ identifier: name }));
      const expiryTs = policy.accessPolicy.expiresOn.toISOString();
      return answers.granted(
        name,
        { accessToken: search.slice(1), expiryTs, endpoint: container.url },
        "azure",
      );
    })
    .on(paths.revoke, async (body) => {
      const { bucketId, accountId } = DriverRevokeBucketAccessRequest.decode(body);
      const kept = (await policiesOf(bucketId)).filter(({ id }) => id !== accountId);
      await azurite.administered(bucketId).setAccessPolicy(undefined, kept);
      return answers.revoked();
    });
}
