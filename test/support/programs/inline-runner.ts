// Runs one command with an inline Automation API program, in the current folder's stack. See `runInline`.
import { createRequire } from "node:module";
import { LocalWorkspace, type EngineEvent } from "@pulumi/pulumi/automation";

async function main(command: string | undefined, file: string) {
  const program = () => {
    createRequire(__filename)(file);
    return Promise.resolve();
  };
  const args = { projectName: "program", stackName: "test", program };
  const stack = await LocalWorkspace.selectStack(args, { workDir: process.cwd() });
  const events: EngineEvent[] = [];
  let text = "";
  const options = {
    diff: true,
    onEvent: (event: EngineEvent) => events.push(event),
    onOutput: (part: string) => (text += part),
  };
  try {
    if (command === "preview") await stack.preview(options);
    else if (command === "destroy") await stack.destroy({ ...options, runProgram: true });
    else await stack.up({ ...options, continueOnError: command !== "up" });
    return { succeeded: true, events, text };
  } catch (error) {
    return { succeeded: false, events, text: String(error) };
  }
}

void main(process.argv[2], process.argv[3] ?? "").then((result) => {
  process.send?.(result, () => process.exit());
});
