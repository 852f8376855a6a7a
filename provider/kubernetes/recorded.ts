import type * as pulumi from "@pulumi/pulumi";
import { select } from "../util/select";
import { sameValue } from "../util/values";
import type { KubernetesTarget } from "./target";
import { CosiError } from "../util/errors";

interface Recorded {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  /** Differences found by the last refresh. */
  readonly drift?: readonly string[] | null | undefined;
}

/** Builds a delete-before-replace diff. Drift and a changed cluster target also count as changes. */
export function diffResult(
  olds: Recorded,
  news: Recorded,
  replaces: string[],
  isChanged: boolean,
): pulumi.dynamic.DiffResult {
  const changes =
    replaces.length > 0 ||
    (olds.drift ?? []).length > 0 ||
    isChanged ||
    !sameValue(olds.kubernetes ?? {}, news.kubernetes ?? {});
  return { changes, replaces, deleteBeforeReplace: true };
}

/** Rejects a lookup by id. These resources can only be refreshed from their state. */
export function requireRecorded<Outputs>(kind: string, id: string, props: Outputs | undefined): Outputs {
  if (props === undefined)
    throw new CosiError(
      "UnsupportedOption",
      `${kind} ${id} cannot be looked up by id. Declare it in the program instead.`,
    );
  return props;
}

/** Builds the result of `read`. The cast is needed because Pulumi gives inputs the type of outputs. */
export function refreshed<Outputs extends object>(
  id: string,
  outputs: Outputs,
  inputKeys: readonly (keyof Outputs)[],
): pulumi.dynamic.ReadResult<Outputs> {
  return { id, props: outputs, inputs: select(outputs, inputKeys) as Outputs };
}
