import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import type { SoakOptions } from "./options";

/** How the soak is run. */
export interface SoakArguments extends Omit<SoakOptions, "log"> {
  /** Parts to run, by name. */
  readonly parts: readonly string[];
  /** Where the report is written. */
  readonly report: string;
}

export const usage = `usage: npm run soak -- [options]
  --points N       number of kill points (200)
  --replies N      malformed replies (100000)
  --minutes N      duration of the generated sequences (30)
  --engine NAME    run sequences with the "cli" or a "simulated" engine (cli)
  --searches N     short sequences on fake stores in the part "search" (2000)
  --long-searches N  long ones (200); if only one of these two is given, the other is 0
  --jobs N         processes of the search (one for each core)
  --seed S         the same seed tries the same cases (random)
  --model NAME     test only this API model; may be repeated (default: all)
  --point P        test only this kill point from a report; may be repeated
  --matrix FILE    test only this file of the part "matrices"; may be repeated
  --title TEXT     run only the tests of that file whose title contains the text
  --sequence TEXT  test only this sequence from a report
  --in-memory      run that sequence, or the search, only on fake stores
  --part NAME      only this part; may be repeated
  --report FILE    where the report is written (.setup/soak-report.txt)`;

/**
 * Parses the command line.
 *
 * @param names - The names of all parts.
 * @param models - The names of all API models. Explicit points default to the first model.
 * @throws Error for an unknown option or invalid value.
 */
export function soakArguments(
  args: readonly string[],
  names: readonly string[],
  models: readonly string[],
): SoakArguments {
  const { values } = parseArgs({
    args: [...args],
    options: {
      points: { type: "string", default: "200" },
      replies: { type: "string", default: "100000" },
      minutes: { type: "string", default: "30" },
      engine: { type: "string", default: "cli" },
      searches: { type: "string" },
      "long-searches": { type: "string" },
      jobs: { type: "string", default: String(availableParallelism()) },
      sequence: { type: "string" },
      "in-memory": { type: "boolean", default: false },
      seed: { type: "string", default: String(Math.floor(Math.random() * 2 ** 31)) },
      model: { type: "string", multiple: true, default: [] },
      point: { type: "string", multiple: true, default: [] },
      matrix: { type: "string", multiple: true, default: [] },
      title: { type: "string" },
      part: { type: "string", multiple: true, default: [] },
      report: { type: "string", default: ".setup/soak-report.txt" },
    },
  });
  for (const part of values.part) {
    if (!names.includes(part)) throw new Error(`--part ${part}: the parts are ${names.join(", ")}`);
  }
  for (const model of values.model) {
    if (!models.includes(model)) throw new Error(`--model ${model}: the models are ${models.join(", ")}`);
  }
  const { engine, sequence, matrix: matrices, title } = values;
  if (engine !== "cli" && engine !== "simulated") {
    throw new Error(`--engine ${engine}: the engines are cli, simulated`);
  }
  if (values["in-memory"] && !sequence && values.part.join() !== "search")
    throw new Error("--in-memory needs --sequence or --part search");
  if (title !== undefined && matrices.length === 0) throw new Error("--title needs --matrix");
  const implied = [
    ...(values.point.length > 0 ? ["kills"] : []),
    ...(matrices.length > 0 ? ["matrices"] : []),
    ...(sequence ? ["sequences"] : []),
  ];
  const chosen = implied.length > 0 ? implied : names;
  return {
    points: count("points", values.points),
    replies: count("replies", values.replies),
    minutes: count("minutes", values.minutes),
    engine,
    ...searchSizes(values.searches, values["long-searches"]),
    jobs: Math.max(1, count("jobs", values.jobs)),
    sequence,
    inMemory: values["in-memory"],
    seed: count("seed", values.seed),
    models: values.model.length > 0 ? values.model : models,
    only: values.point,
    matrices,
    title,
    parts: values.part.length > 0 ? values.part : chosen,
    report: values.report,
  };
}

function searchSizes(short?: string, long?: string): Pick<SoakOptions, "searches" | "longSearches"> {
  if (short === undefined && long === undefined) return { searches: 2000, longSearches: 200 };
  return { searches: count("searches", short ?? "0"), longSearches: count("long-searches", long ?? "0") };
}

function count(name: string, text: string): number {
  if (!/^\d{1,10}$/.test(text)) throw new Error(`--${name} ${text}: expected a whole number`);
  return Number(text);
}
