import {
  hazardFields,
  valueAfterLeaving,
  type AddedSettings,
} from "../../provider/contracts/extension/added-settings";
import { toWire, withStoredValue } from "../../provider/contracts/extension/convert";
import { describeRelease, settingsInForce } from "../../provider/contracts/extension/in-force";
import type { Settings } from "../../provider/contracts/extension/settings";
import { resourceTypes } from "../../provider/models/descriptors";
import { isRecord } from "../../provider/util/values";
import { stepOutcome } from "./data";
import { deletedUrns, retainingOption } from "./deletion";
import type { Finding } from "./finding";
import { findBucketUsers } from "./ownership";
import type { PlannedStep } from "./preview";
import { dataId, reasonOf, subjectOf } from "./resources";
import { containsHidden, hiddenOrValue, isHidden, knownProperties } from "./values";

/** Reports the settings that stay in force in an adopted or retained bucket whose resource is removed. */
export function releasedSettingsFindings(steps: readonly PlannedStep[]): Finding[] {
  const usersOf = findBucketUsers(steps);
  const deleted = deletedUrns(steps);
  return steps.flatMap((step): Finding[] => {
    const { op, type, before } = step;
    if (before === undefined || resourceTypes.get(type)?.fields?.settings === undefined) return [];
    if (op !== "delete" && op !== "replace") return [];
    const keepers = usersOf(step, "before").after;
    const skipsProvider = retainingOption(before, deleted) !== undefined;
    const isRetained = stepOutcome(step, before) !== "deleted" || skipsProvider;
    if (!isRetained && keepers.every((keeper) => keeper === step)) return [];
    const {
      settings,
      parameters,
      existingBucketId,
      bucketId,
      __managedSettings: written,
      __addedSettings: added,
    } = knownProperties(before);
    if (bucketId === null) return [];
    const isManaged = (path: string) =>
      keepers.some(({ after }) => hiddenOrValue(after?.inputs, path) !== undefined);
    const hidden = isHidden(settings) ? [{ field: "lifecycleRules", path: "its secret settings" }] : [];
    const lasting = [
      ...hidden,
      ...settingsInForce(
        skipsProvider ? settings : withoutAdded(settings, added, bucketId),
        (existingBucketId ?? null) === null ? parameters : {},
      ),
    ].filter(
      ({ field, path }) =>
        !isManaged(path) &&
        (!Array.isArray(written) || !path.startsWith("settings.") || written.includes(field)),
    );
    if (lasting.length === 0) return [];
    const object = dataId(step);
    const { stays, remedy } = describeRelease(lasting);
    return [
      {
        category: "orphaned-data",
        ...subjectOf(step, before),
        object,
        what: `bucket ${object} ${stays}. ${remedy}`,
        why: reasonOf(step),
      },
    ];
  });
}

/** The settings without the expiry and the public access that the delete of an adopter removes. Hidden ones stay. */
function withoutAdded(settings: unknown, added: unknown, bucketId: unknown): unknown {
  if (!isRecord(settings) || !isRecord(added) || typeof bucketId !== "string") return settings;
  if (containsHidden([settings, added])) return settings;
  const current = toWire(settings, bucketId);
  return hazardFields.reduce<Settings>((rest, field) => {
    const record = (added as AddedSettings)[field];
    const value = record && valueAfterLeaving(field, record, current);
    return value === undefined ? rest : withStoredValue(rest, field, value);
  }, settings);
}
