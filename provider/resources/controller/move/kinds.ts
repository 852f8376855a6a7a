// Teaches the kinds of v1alpha2 the objects that `import-claims --to v1alpha2` has written.
import { decoded, secretFormat } from "../../../kubernetes/data-object-format";
import { stringAt } from "../../../kubernetes/fields";
import type { KubernetesObject } from "../../../kubernetes/object";
import { movedFrom } from "../../../models/objectstorage-v1alpha2/moved";
import { parseBucketInfo } from "../bucket-info";
import type { ControlledKind } from "../kind";

const hasBucketInfo = (secret: KubernetesObject | undefined) =>
  stringAt(secret, "data", "BucketInfo") !== null;

/** OS2-031: a moved access is never provisioned. Its key is still in the Secret that the old sidecar wrote. */
export function withMovedAccesses(model: ControlledKind): ControlledKind {
  const isMoved = (access: KubernetesObject) =>
    movedFrom(access) !== undefined && stringAt(access, "status", "accountID") !== null;
  return {
    ...model,
    isReady: (access, state) => isMoved(access) || model.isReady(access, state),
    isWritten: (secret) => hasBucketInfo(secret) || model.isWritten?.(secret) !== false,
    read(observation, state) {
      const {
        object,
        generated: [secret],
      } = observation;
      if (!isMoved(object) || secret === undefined || !hasBucketInfo(secret))
        return model.read(observation, state);
      const { name } = secret.metadata;
      return {
        ...parseBucketInfo(name, decoded(secretFormat, secret)["BucketInfo"]),
        accountId: stringAt(object, "status", "accountID") ?? "",
        grantedAt: stringAt(secret, "metadata", "creationTimestamp"),
        secretName: name,
        // An access that is adopted or resumed after the move has had no refresh to set this.
        __movedTo: state.__movedTo ?? state.claimUid ?? "",
      };
    },
  };
}

/** A claim that is adopted or resumed after the move may still have accesses from before it. */
export function withMovedClaims(model: ControlledKind): ControlledKind {
  return {
    ...model,
    read: (observation, state) => ({
      ...model.read(observation, state),
      ...(!state.ready && movedFrom(observation.object) !== undefined && { __isMoving: true }),
    }),
  };
}
