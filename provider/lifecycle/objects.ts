import { isRecord } from "../util/values";
import { keepUid } from "../kubernetes/identity";
import { keepTarget, targetOutput } from "../kubernetes/target";
import type { AccessObjects, BucketObjects } from "./model";

type Objects = BucketObjects | AccessObjects;

/**
 * The objects of a resource that is in the state already, for its `check`: a cluster that the preview does not know is
 * the one that was recorded, and an absent UID, as a preview without a cluster has it, is the recorded one.
 */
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
  // Only a create reads this setting, so changing it must not update an existing resource.
  const createOnly = "conflictingDeployment";
  if (createOnly in olds) Reflect.set(objects, createOnly, olds[createOnly]);
  else Reflect.deleteProperty(objects, createOnly);
  return objects;
}

/** The objects as an output: the text of a kubeconfig holds credentials. */
export function objectsOutput<T extends Objects>(objects: T): T {
  return { ...objects, kubernetes: targetOutput(objects.kubernetes) };
}
