import { readRecord } from "../../provider/util/values";
import type { Command } from "../command";
import { exitCodes } from "../exit-codes";
import { exportState, resourcesIn } from "../exported-state";
import { InputError, limitsText, maxStackMiB, parsePulumiJson } from "../input";
import { parseStackArguments, readStackSource } from "../stack-source";
import { UsageError } from "../usage-error";
import { withoutReplacement } from "./repair";

const help = `Usage: pulumi-cosi repair-provider --provider <URN> [--stack <name> | file | -]

After an update has failed with ProviderReplaced, print the stack's state without the pending
deletions of the replaced Kubernetes provider. Its resources move to the new provider. The command
changes nothing by itself, and decrypts no secrets.

Example:
  pulumi-cosi repair-provider --provider '<URN>' | pulumi stack import

Options:
  --provider <URN>   The provider, as the error names it
  --stack <name>     The stack (default: the current one)
  -h, --help         Show this help

${limitsText(maxStackMiB)}
Exit codes: 0 success, 2 invalid arguments, 3 unreadable input or nothing to repair.
`;

const flags = {
  provider: { type: "string" },
  help: { type: "boolean", short: "h", default: false },
} as const;

/** `pulumi-cosi repair-provider`. */
export const command: Command = {
  async run(args, terminal) {
    const { values, source } = parseStackArguments(args, flags);
    if (values.help) {
      terminal.out(help);
      return exitCodes.ok;
    }
    if (values.provider === undefined) throw new UsageError("Pass the provider's URN as --provider.");
    const [text, name] = await readStackSource(source, terminal, exportState);
    const resources = withoutReplacement(resourcesIn(text, name).resources, values.provider);
    const exported = parsePulumiJson(text, name, "");
    if (!("deployment" in exported))
      throw new InputError(`${name} is a checkpoint. Pass the output of pulumi stack export.`);
    if (resources === undefined)
      throw new InputError(
        `No replaced provider ${values.provider} awaits its deletion in ${name}, so there is nothing to repair.`,
      );
    const deployment = { ...readRecord(exported["deployment"]), resources };
    terminal.out(`${JSON.stringify({ ...exported, deployment }, undefined, 2)}\n`);
    return exitCodes.ok;
  },
};
