// Compares the entries that a component has written with the cluster. Entries that others have added do not count.
import type { Unknown } from "../../provider/keys/lineage";
import type { KubernetesClient } from "../../provider/kubernetes/client";
import { addedKeyIn, decoded, secretFormat } from "../../provider/kubernetes/data-object-format";
import { stringsAt } from "../../provider/kubernetes/fields";
import { KubernetesError } from "../../provider/kubernetes/kubernetes-error";
import { configMapKind, pathOf, secretKind, type KubernetesObject } from "../../provider/kubernetes/object";
import { typeName } from "../../provider/models/descriptors";
import { CosiError } from "../../provider/util/errors";
import { readList, readString, readStringMap } from "../../provider/util/values";
import { shownText, type Entry } from "./stored-access";

export interface EditedObject {
  readonly kind: "Secret" | "ConfigMap";
  /** `<namespace>/<name>` */
  readonly path: string;
  /** The names of the entries that are changed or missing. */
  readonly keys: readonly string[];
}

/**
 * @param written The resources of the state that write a Secret or a ConfigMap.
 * @param known A Secret that has just been read, which saves a request.
 */
export async function findEdits(
  client: KubernetesClient,
  written: readonly Entry[],
  known: KubernetesObject | undefined,
): Promise<{ readonly found: EditedObject[]; readonly unchecked: Unknown[] }> {
  const [found, unchecked]: [EditedObject[], Unknown[]] = [[], []];
  for (const entry of written) {
    try {
      const edited = await compare(client, entry, known);
      if (edited.keys.length > 0) found.push(edited);
    } catch (error) {
      if (!(error instanceof CosiError)) throw error;
      // The Role of release 0.6.0 does not allow reading ConfigMaps, and must stay sufficient.
      const isOptional =
        error instanceof KubernetesError && error.forbidden && typeName(entry.type) === "ConfigMap";
      unchecked.push({ reason: error.detail, isPermanent: isOptional });
    }
  }
  return { found, unchecked };
}

async function compare(
  client: KubernetesClient,
  { type, outputs, shown }: Entry,
  known: KubernetesObject | undefined,
): Promise<EditedObject> {
  const kind = typeName(type) === "ConfigMap" ? "ConfigMap" : "Secret";
  const reference = { namespace: readString(outputs["namespace"]), name: readString(outputs["name"]) };
  const isKnown = kind === "Secret" && known !== undefined && pathOf(known.metadata) === pathOf(reference);
  const object = isKnown
    ? known
    : await client.get(kind === "Secret" ? secretKind : configMapKind, reference);
  const live = kind === "Secret" && object ? decoded(secretFormat, object) : stringsAt(object, "data");
  // A refresh copies the cluster's values into the state. Until the next update, only its notes show the edits.
  const notes = readList(outputs["drift"]).map(String);
  const noted = notes.flatMap((note) => /^data key (\S+) (?:was changed|is missing)$/.exec(note)?.[1] ?? []);
  const added = notes.map(addedKeyIn);
  const changed = Object.entries(readStringMap(outputs["data"]))
    .filter(([key, value]) => live[key] !== value && !added.includes(key))
    .map(([key]) => key);
  const path = `${shownText(shown, "namespace") ?? ""}/${shownText(shown, "name") ?? ""}`;
  return { kind, path, keys: [...new Set([...changed, ...noted])].sort() };
}
