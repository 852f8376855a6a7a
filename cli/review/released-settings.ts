import { describeRelease, settingsInForce } from "../../provider/contracts/extension/in-force";
import { resourceTypes } from "../../provider/models/descriptors";
import { stepOutcome } from "./data";
import { deletedUrns, retainingOption } from "./deletion";
import type { Finding } from "./finding";
import { findBucketUsers } from "./ownership";
import type { PlannedStep } from "./preview";
import { dataId, reasonOf, subjectOf } from "./resources";
import { hiddenOrValue, isHidden, knownProperties } from "./values";

/** Reports the settings that stay in force in an adopted or retained bucket whose resource is removed. */
export function releasedSettingsFindings(steps: readonly PlannedStep[]): Finding[] {
  const usersOf = findBucketUsers(steps);
  const deleted = deletedUrns(steps);
  return steps.flatMap((step): Finding[] => {
    const { op, type, before } = step;
    if (before === undefined || resourceTypes.get(type)?.fields?.settings === undefined) return [];
    if (op !== "delete" && op !== "replace") return [];
    const keepers = usersOf(step, "before").after;
    const isRetained =
      stepOutcome(step, before) !== "deleted" || retainingOption(before, deleted) !== undefined;
    if (!isRetained && keepers.every((keeper) => keeper === step)) return [];
    const {
      settings,
      parameters,
      existingBucketId,
      bucketId,
      __managedSettings: written,
    } = knownProperties(before);
    if (bucketId === null) return [];
    const isManaged = (path: string) =>
      keepers.some(({ after }) => hiddenOrValue(after?.inputs, path) !== undefined);
    const hidden = isHidden(settings) ? [{ field: "lifecycleRules", path: "its secret settings" }] : [];
    const lasting = [
      ...hidden,
      ...settingsInForce(settings, (existingBucketId ?? null) === null ? parameters : {}),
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
