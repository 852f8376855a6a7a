/*
 * Shows the times of a Secret's key in its annotations. They are no input, so a Secret without them previews unchanged
 * and gets them with its next write.
 */
import type { DataObjectContent } from "../../kubernetes/data-object-format";
import { issuedAnnotation } from "../../kubernetes/names";
import type { DataObjectRecord } from "../../lifecycle/data-object";
import type { RunContext } from "../../run/context";

const rotationAnnotation = "pulumi-cosi/next-rotation";

type KeyAnnotationRecord = Pick<DataObjectRecord, "__nextRotation">;

/** Adds the annotations if this run knows the access of the Secret's key. */
export function withKeyTimes<Content extends DataObjectContent>(ctx: RunContext, secret: Content): Content {
  const times = ctx.accesses.accountIn(secret)?.times;
  if (times === undefined) return secret;
  const own = {
    [issuedAnnotation]: times.issuedAt ?? "unknown",
    [rotationAnnotation]: times.rotatesAt ?? "none",
  };
  return { ...secret, annotations: { ...secret.annotations, ...own } };
}

/** The output for a write of `content`. A write without the annotations leaves the earlier ones. */
export function keyAnnotationRecord(
  content: DataObjectContent,
  olds?: KeyAnnotationRecord,
): KeyAnnotationRecord {
  const written = content.annotations?.[rotationAnnotation] ?? olds?.__nextRotation;
  return written === undefined ? {} : { __nextRotation: written };
}

export function hasOutdatedKeyTimes(ctx: RunContext, olds: DataObjectContent & KeyAnnotationRecord): boolean {
  const written = olds.__nextRotation;
  return (
    written !== undefined && keyAnnotationRecord(withKeyTimes(ctx, olds), olds).__nextRotation !== written
  );
}
