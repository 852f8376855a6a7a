import type { Tier } from "../../test/tiers";
import type { StoreName } from "../local/store";
import { providedToolsVariable } from "../toolchain/inside-tests";
import { storeOfDemo } from "./demo-plan";
import { buildTools, downloadTools } from "./provide-tools";
import {
  isOptional,
  storesOfTests,
  storesVariable,
  storeTools,
  toolsOfTests,
  type Requirement,
} from "./required-tools";

/** The tools and stores of a test run. */
interface Needs {
  readonly tools: readonly Requirement[];
  /** The tools without which the run goes on. */
  readonly optional: readonly Requirement[];
  readonly stores: readonly StoreName[];
}

/** What the files of some tiers need. Each tier needs everything that the cheaper ones do. */
export async function needsOf(
  tiers: readonly Tier[],
  environment: Readonly<NodeJS.ProcessEnv>,
  demoStore: () => Promise<StoreName> = storeOfDemo,
): Promise<Needs> {
  const larger = (["test:full", "test:integration"] as const).find((tier) => tiers.includes(tier));
  if (larger !== undefined) {
    const tools = toolsOfTests(larger, environment);
    const optional = environment["CI"] === "true" ? [] : tools.filter(isOptional);
    return { tools, optional, stores: storesOfTests(larger, environment) };
  }
  if (!tiers.includes("test")) return { tools: [], optional: [], stores: [] };
  const [selected] = (environment[storesVariable] ?? "") === "" ? [] : storesOfTests("test", environment);
  const store = selected ?? (await demoStore());
  return { tools: [...toolsOfTests("test"), storeTools[store]], optional: [], stores: [store] };
}

/**
 * Installs the prebuilt tools of some tiers.
 *
 * @returns a function that builds the others, if there are any, and the variables that restrict the tests to these
 * tools and stores.
 */
export async function prepareTools(
  tiers: readonly Tier[],
): Promise<{ build: (() => Promise<void>) | undefined; variables: Record<string, string> }> {
  const { tools, optional, stores } = await needsOf(tiers, process.env);
  const missing = await downloadTools(tools, optional);
  return {
    build: missing.length === 0 ? undefined : () => buildTools(missing, optional),
    variables: { [providedToolsVariable]: tools.join(","), [storesVariable]: stores.join(",") },
  };
}
