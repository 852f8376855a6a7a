import { readDemoOptions } from "../demo/options";
import { buildPackage } from "./build-package";
import { runChanged } from "./changed-command";
import { planDemo } from "./demo-plan";
import { step } from "./progress.mjs";
import { provideTools } from "./provide-tools";
import { toolsOfBench, toolsOfSoak } from "./required-tools";
import { runChild } from "./run-child.mjs";
import { runTests, runTier } from "./test-command";
import { typescriptLoader } from "./typescript-loader";

/**
 * Runs one of the commands of package.json, after run.mjs has installed the dependencies.
 *
 * @param command - The script's name.
 * @param root - The root folder of the repository, which is also the working directory.
 * @returns the exit code.
 * @throws Error when a step before the command itself fails.
 */
export async function runCommand(command: string, args: readonly string[], root: string): Promise<number> {
  await step("build", async ({ note, detail }) => {
    detail(await buildPackage(root, note));
  });
  switch (command) {
    case "build":
      return 0;
    case "test:unit":
    case "test":
    case "test:integration":
    case "test:full":
      return runTests(root, () => runTier(root, command, args));
    case "test:changed":
      return runTests(root, () => runChanged(root, args));
    case "test:mutation":
      return runScript("tools/mutation/main.ts", args, root);
    case "demo":
      return runDemo(args, root);
    case "soak":
      await provideTools(toolsOfSoak(process.env));
      return runScript("tools/soak/main.ts", args, root);
    case "bench":
      await provideTools([...toolsOfBench(process.env), "pulumi-language-yaml"]);
      return runScript("bench/main.ts", args, root);
    case "bench:controller":
      return runScript("bench/controller/main.ts", args, root);
    case "bench:daily":
      await provideTools([...toolsOfBench(process.env), "minio"]);
      return runScript("bench/daily/main.ts", args, root);
    case "bench:pod":
      await provideTools([...toolsOfBench(process.env), "socat", "minio"]);
      return runScript("bench/pod/main.ts", args, root);
    case "bench:refresh":
      await provideTools(toolsOfBench(process.env));
      return runScript("bench/refresh/main.ts", args, root);
    case "bench:status":
      await provideTools([...toolsOfBench(process.env), "minio"]);
      return runScript("bench/status/main.ts", args, root);
    case "bench:inventory":
      await provideTools(["minio"]);
      return runScript("bench/inventory/main.ts", args, root);
    case "bench:stores":
      return runScript("bench/stores/main.ts", args, root);
    default:
      throw new Error(`There is no command "${command}".`);
  }
}

async function runDemo(args: readonly string[], root: string): Promise<number> {
  const plan = await planDemo(readDemoOptions(args), process.env);
  await provideTools(plan.tools);
  return runScript("tools/demo/main.ts", [...args, ...plan.args], root);
}

/** Runs a script in a process of its own. */
async function runScript(script: string, args: readonly string[], root: string): Promise<number> {
  const end = await runChild(process.execPath, ["-r", typescriptLoader, script, ...args], {
    cwd: root,
    ownsChildren: true,
  });
  if (end.code === null) throw new Error(`${script} was ended by ${end.signal ?? "an unknown signal"}.`);
  return end.code;
}
