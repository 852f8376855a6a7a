/*
 * Two annotations show when a Secret's key was issued and when it rotates next. They are added during a write and are
 * not inputs of the Secret. So an upgrade does not update a Secret that lacks them; it gets them with its next write.
 */
import type { DataObjectContent } from "../../kubernetes/data-object-format";
import { issuedAnnotation } from "../../kubernetes/names";
import type { DataObjectRecord } from "../../lifecycle/data-object";
import type { RunContext } from "../../run/context";

const rotationAnnotation = "pulumi-cosi/next-rotation";

type KeyAnnotationRecord = Pick<DataObjectRecord, "__nextRotation">;

/** Adds the annotations. The Secret is returned unchanged if this run has not seen the access whose key it contains. */
export function withKeyTimes<Content extends DataObjectContent>(ctx: RunContext, secret: Content): Content {
  const times = ctx.accesses.accountIn(secret)?.times;
  if (times === undefined) return secret;
  const own = {
    [issuedAnnotation]: times.issuedAt ?? "unknown",
    [rotationAnnotation]: times.rotatesAt ?? "none",
  };
  return { ...secret, annotations: { ...secret.annotations, ...own } };
}

/**
 * The output `__nextRotation`, which repeats the annotation so that `diff` can compare it without reading the Secret.
 * If `content` has no such annotation, the write leaves the Secret's earlier one, so the stored output stays too.
 */
export function keyAnnotationRecord(
  content: DataObjectContent,
  olds?: KeyAnnotationRecord,
): KeyAnnotationRecord {
  const written = content.annotations?.[rotationAnnotation] ?? olds?.__nextRotation;
  return written === undefined ? {} : { __nextRotation: written };
}

/** True if the next rotation is no longer the one in the Secret's annotation, as after a change of `everyDays`. */
export function hasOutdatedKeyTimes(ctx: RunContext, olds: DataObjectContent & KeyAnnotationRecord): boolean {
  const written = olds.__nextRotation;
  return (
    written !== undefined && keyAnnotationRecord(withKeyTimes(ctx, olds), olds).__nextRotation !== written
  );
}
