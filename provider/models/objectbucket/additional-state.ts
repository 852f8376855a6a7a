import { objectStoreOf } from "./class-parameters";

/** OBC-029: the keys that this package adds to an ObjectBucket's `additionalState`. */
export const driverStateKey = "cosi.driver";
export const bucketStateKey = "cosi.bucketID";
export const accountStateKey = "cosi.accountID";
/** Rook's key for the account. */
export const cephUserKey = "cephUser";

/** OBC-029: ids are stored verbatim. */
export function additionalStateOf(
  { driverName, bucketId, accountId }: { driverName: string; bucketId: string; accountId: string },
  parameters: Readonly<Record<string, string>>,
): Record<string, string> {
  const { name, namespace } = objectStoreOf(parameters);
  return {
    [cephUserKey]: accountId,
    ...(name === undefined ? {} : { objectStoreName: name }),
    ...(namespace === undefined ? {} : { objectStoreNamespace: namespace }),
    [driverStateKey]: driverName,
    [bucketStateKey]: bucketId,
    [accountStateKey]: accountId,
  };
}
