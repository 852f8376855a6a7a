import { basename, join } from "node:path";
import { errorText } from "../../provider/util/error-text";
import { pointsVariable } from "../../test/support/faults/sample";
import { subjects } from "../../test/support/recovery/kills/subjects";
import { soakFiles, testFiles } from "../../test/tiers";
import { closureOf, importGraph } from "../setup/import-graph";
import { runMocha } from "../setup/mocha-run";
import type { SoakOptions } from "./options";
import type { SoakReport } from "./report";

const root = join(__dirname, "..", "..");
const SAMPLER = "test/support/faults/sample.ts";

/** Runs the kill and fault matrices with all their points, and the files that only the soak run has. */
export async function* soakMatrices({ matrices, models, title }: SoakOptions): AsyncGenerator<SoakReport> {
  for (const file of matrices.length > 0 ? matrices : await matrixFiles(models)) {
    const { passed, failed, failures } = await runMocha(root, {
      title: file,
      files: [file, "--fail-zero", ...(title === undefined ? [] : ["--fgrep", title])],
      variables: { [pointsVariable]: "all" },
      log: join(root, ".setup", `soak-${basename(file, ".test.ts")}.log`),
    }).catch((error: unknown) => ({ passed: 0, failed: 1, failures: [`${file}\n${errorText(error)}`] }));
    const texts = failures.map((failure) => failureText(file, failure));
    yield { title: `all points of ${file}`, tried: passed + failed, failures: texts };
  }
}

/**
 * The soak files and those that take a sample of points or models, unless their path names another API model than the
 * given ones.
 */
export async function matrixFiles(models: readonly string[]): Promise<string[]> {
  const others = subjects.flatMap(({ name }) => (models.includes(name) ? [] : name.replace("-v1alpha1", "")));
  const files = testFiles("test:full").filter((file) => file.startsWith("test/integration/"));
  const graph = await importGraph(root, files);
  const sampled = files.filter((file) => closureOf(file, (each) => graph.get(each)).has(SAMPLER));
  return [...sampled, ...soakFiles()].filter((file) => !others.some((name) => file.includes(name)));
}

/** @param failure - Its first line is the title of a test or a hook, or else the file. */
export function failureText(file: string, failure: string): string {
  const [first = "", ...rest] = failure.split("\n");
  // The title of a hook begins with that of its suite.
  const title = first.replace(/ ?"(before|after) (all|each)" hook.*/, "");
  const test = title === file || title === "" ? "" : ` --title '${title.replaceAll("'", "'\\''")}'`;
  return [first, `again: npm run soak -- --matrix ${file}${test}`, ...rest].join("\n");
}
