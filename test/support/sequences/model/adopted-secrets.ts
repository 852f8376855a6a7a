import { isDeepStrictEqual } from "node:util";
import { isConclusive, type Run } from "./world";

/** The data of each Secret that an administrator creates. A component overwrites the first two keys. */
export const existingData = {
  AWS_ACCESS_KEY_ID: "original-id",
  AWS_SECRET_ACCESS_KEY: "original-key",
  OTHER: "kept",
};

export const existingPrefix = "existing-";

/** What must hold for the Secrets that existed before their component. */
export const adoptionInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"an adopted Secret keeps its other keys, and gets its own values back"(run) {
    const { stack, before, after, stateAfter } = run;
    for (const [path, earlier] of before.secrets) {
      if (!path.includes(`/${existingPrefix}`) || path.endsWith("-before-adoption")) continue;
      const [data, backup] = [after.secrets.get(path), after.secrets.get(`${path}-before-adoption`)];
      for (const [key, value] of Object.entries(existingData)) {
        if (data?.[key] !== value && (key === "OTHER" || backup?.[key] !== value))
          yield `${path} lost its ${key}`;
      }
      const isIn = (state: Run["stateAfter"]) =>
        state.some(({ outputs }) => [outputs["namespace"], outputs["name"]].join("/") === path);
      if (!isConclusive(run) || isIn(stateAfter)) continue;
      // An imported state can lack a Secret that a later update adopted.
      const isOutOfReach = stack.hasImported || !path.startsWith(stack.name);
      if (isOutOfReach && isDeepStrictEqual(data, earlier)) continue;
      if (!isDeepStrictEqual(data, existingData)) yield `${path} was released with ${JSON.stringify(data)}`;
      if (backup !== undefined) yield `the backup of ${path} remains`;
    }
  },
};
