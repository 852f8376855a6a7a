// Pulumi takes each option from its command line, or else from a variable `PULUMI_OPTION_*`, which a provider inherits.
import { parseArgs } from "node:util";

/** The options of the running Pulumi CLI that a provider needs. */
export interface CliOptions {
  /** Without one, it works on the selected stack. */
  readonly stack: string | undefined;
  /** The flag or the variable with which it skips some resources of the stack. Of several, the one that may skip most. */
  readonly skippingOption: string | undefined;
  /** It also deletes protected resources. */
  readonly ignoresProtect: boolean;
  /** It rejects any step that differs from a preview's plan. */
  readonly followsPlan: boolean;
}

const excludeProtected = "exclude-protected";

export function cliOptions(args: readonly string[], variables: NodeJS.ProcessEnv = process.env): CliOptions {
  const options = {
    stack: { type: "string", short: "s" },
    target: { type: "string", short: "t" },
    exclude: { type: "string", short: "x" },
    message: { type: "string", short: "m" },
    config: { type: "string", short: "c" },
  } as const;
  const { values } = parseArgs({ args: [...args], options, strict: false });
  const sourceOf = (name: string) => (name in values ? `--${name}` : variableOf(name));
  const valueOf = (name: string) => String(values[name] ?? variables[variableOf(name)] ?? "");
  const isOn = (name: string) => /^(1|t|true)$/i.test(valueOf(name));
  const skipping =
    ["target", "target-replace", "exclude"].find((name) => valueOf(name) !== "") ??
    (isOn(excludeProtected) ? excludeProtected : undefined);
  return {
    stack: valueOf("stack").replace(/^=/, "") || undefined,
    skippingOption: skipping && sourceOf(skipping),
    ignoresProtect: isOn("ignore-protect"),
    // In its experimental mode, `pulumi up` makes a plan of its own preview.
    followsPlan: valueOf("plan") !== "" || isOn("strict") || Boolean(variables["PULUMI_EXPERIMENTAL"]),
  };
}

/** True if a {@link CliOptions.skippingOption} skips only protected resources, and those that they depend on. */
export function skipsOnlyProtected(option: string): boolean {
  return option === `--${excludeProtected}` || option === variableOf(excludeProtected);
}

function variableOf(name: string): string {
  return `PULUMI_OPTION_${name.toUpperCase().replaceAll("-", "_")}`;
}
