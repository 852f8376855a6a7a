import type { Stack } from "../stack";

/**
 * The resources of a state in comparable form. Encrypted values are omitted because they differ in every
 * export.
 */
export function comparableResources({
  resources,
}: Pick<Awaited<ReturnType<Stack["state"]>>, "resources">): unknown {
  const hidden = (key: string, value: unknown): unknown => (key === "ciphertext" ? "…" : value);
  return resources.map(({ urn, id, inputs, outputs }) => [
    urn,
    id,
    JSON.stringify([inputs ?? {}, outputs ?? {}], hidden),
  ]);
}
