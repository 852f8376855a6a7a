import { keepUid } from "../kubernetes/identity";
import { keepTarget, targetOutput } from "../kubernetes/target";
import type { RunContext } from "../run/context";
import { isRecord } from "../util/values";
import type { AccessObjects, BucketObjects, DriftReport } from "./model";

type Objects = BucketObjects | AccessObjects;

/** Fills in the recorded cluster and UIDs where a preview lacks them. */
export function keepObjects<T extends Objects>(olds: T | undefined, news: T | undefined): T | undefined {
  if (!isRecord(news)) return news;
  const kept = Object.entries(news).map(
    ([key, value]) => [key, keepUid(isRecord(olds) ? olds[key] : undefined, value)] as const,
  );
  if (!isRecord(olds)) return { ...news, ...Object.fromEntries(kept) };
  const objects = {
    ...news,
    ...Object.fromEntries(kept),
    kubernetes: keepTarget(olds.kubernetes, news.kubernetes),
  };
  // These settings guard a create, so changing them must not update an existing resource.
  for (const createOnly of ["conflictingDeployment", "secretProtocols"]) {
    if (createOnly in olds) Reflect.set(objects, createOnly, olds[createOnly]);
    else Reflect.deleteProperty(objects, createOnly);
  }
  return objects;
}

/** Marks an inline kubeconfig as secret. */
export function objectsOutput<T extends Objects>(objects: T): T {
  return { ...objects, kubernetes: targetOutput(objects.kubernetes) };
}

/** Logs the report's warnings and returns its drift for the state, or `null` if there is none. */
export function driftOf(ctx: RunContext, seen: DriftReport | undefined): string[] | null {
  for (const { kind, name, text } of seen?.notes ?? []) ctx.log.warn(kind, name, text);
  return seen === undefined || seen.drift.length === 0 ? null : seen.drift;
}
