import { isDeepStrictEqual } from "node:util";
import type { State } from "./sandbox";

/**
 * Lists the inputs of the package's resources that differ between two states. Each costs the next update a checkpoint.
 * Like the engine, it counts a null property as absent, but not inside a packed string.
 */
export function changedInputs(before: State, after: State): string[] {
  const [olds, news] = [inputsIn(before), inputsIn(after)];
  return [...new Set([...olds.keys(), ...news.keys()])]
    .filter((input) => !isDeepStrictEqual(olds.get(input), news.get(input)))
    .map((input) => `${input}: ${JSON.stringify(olds.get(input))} => ${JSON.stringify(news.get(input))}`);
}

function inputsIn({ deployment }: State): Map<string, unknown> {
  return new Map(
    deployment.resources
      .filter(({ type }) => type.includes("cosi") && !type.startsWith("kubernetes:"))
      .flatMap(({ urn, inputs = {} }) =>
        Object.entries(inputs).map(
          ([name, value]) => [`${urn} ${name}`, parseWithoutNulls(JSON.stringify(value))] as const,
        ),
      ),
  );
}

function parseWithoutNulls(json: string): unknown {
  return JSON.parse(json, (key, value: unknown) =>
    key === "plaintext" && typeof value === "string" ? parseWithoutNulls(value) : (value ?? undefined),
  );
}
