import * as pulumi from "@pulumi/pulumi";
import { type SettingField, settingFields } from "../../../contracts/extension/fields";
import { settingTable } from "../../../contracts/extension/setting-table";
import { readRecord } from "../../../util/values";

interface Declaration {
  readonly existingBucketId?: unknown;
  readonly settings?: unknown;
}

/** For each setting, the buckets of the program that may declare it. */
type Declarers = Partial<Record<SettingField, Declaration[]>>;

const programs = new WeakMap<object, { readonly all: Declarers; readonly adopting: Declarers }>();

/**
 * The `sharedSettings` input of a bucket: the settings that another resource of the program may declare for the same
 * bucket. If `--target` skips that resource, the provider needs this list to avoid removing its settings. The input is
 * not stored.
 *
 * Waiting for another bucket's ID could deadlock, so IDs are not compared. Any two resources count as sharing a bucket
 * if one of them has `existingBucketId`.
 */
export async function sharedSettingsInput(bucket: Declaration): Promise<SettingField[] | undefined> {
  const key = pulumi.runtime.getStackResource() ?? pulumi.runtime.getMonitor() ?? programs;
  const program = programs.getOrInsertComputed(key, () => ({ all: {}, adopting: {} }));
  const adopts = bucket.existingBucketId !== undefined;
  for (const field of settingFields.filter((name) => mayDeclare(bucket, name))) {
    (program.all[field] ??= []).push(bucket);
    if (adopts) (program.adopting[field] ??= []).push(bucket);
  }
  // Waits until the program's synchronous code has declared the remaining buckets.
  await Promise.resolve();
  const others = adopts ? program.all : program.adopting;
  const shared = settingFields.filter((field) => others[field]?.some((other) => other !== bucket));
  return shared.length > 0 ? shared : undefined;
}

function mayDeclare({ settings }: Declaration, field: SettingField): boolean {
  const { risk, group = field, impliedBy = field } = settingTable[field];
  // Only a bucket's owner writes `emptyOnDelete`, so that setting never moves to another resource.
  if (risk === "purge") return false;
  if (pulumi.Output.isInstance(settings) || settings instanceof Promise) return true;
  return (readRecord(settings)[group] ?? readRecord(settings)[impliedBy]) !== undefined;
}
