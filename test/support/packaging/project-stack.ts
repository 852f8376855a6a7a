import * as fs from "node:fs";
import * as path from "node:path";
import { createPulumiEnvironment, type PulumiEnvironment } from "../../../tools/toolchain/pulumi-environment";
import { withoutProjectBins } from "./shell";
import { Stack } from "../stack";

/** A stack whose program is in a project installed by a package manager. */
export class ProjectStack extends Stack {
  /**
   * @param folder The program's folder.
   * @param node The Node.js folder to put first on PATH.
   * @param project The text of Pulumi.yaml.
   */
  static async at(
    folder: string,
    node: string,
    project = "name: program\nruntime: nodejs\n",
  ): Promise<ProjectStack> {
    const environment = await createPulumiEnvironment();
    const PATH = [node, withoutProjectBins(environment.env["PATH"])].join(path.delimiter);
    fs.writeFileSync(path.join(folder, "Pulumi.yaml"), project);
    // It has the passphrase salt of an earlier stack.
    fs.rmSync(path.join(folder, "Pulumi.test.yaml"), { force: true });
    const stack = new ProjectStack(environment, folder, { PATH });
    await stack.succeed(["stack", "init", "test"]);
    return stack;
  }

  /** The same stack in another checkout of its project. */
  in(folder: string): ProjectStack {
    return new ProjectStack(this.environment, folder, this.variables);
  }

  private constructor(
    environment: PulumiEnvironment,
    folder: string,
    variables: Readonly<Record<string, string>>,
  ) {
    super(environment, folder, variables);
  }
}
