import * as pulumi from "@pulumi/pulumi";
import { classParametersProblem, type ClassUse } from "../../provider/contracts/class-parameters";
import { resolveInput } from "../../provider/pulumi/derive";
import { withCode } from "../../provider/util/errors";
import type { NamedComponent } from "../kubernetes/custom-resource";
import type { ClassDriverArgs } from "./class-driver";

/** Warns of parameters that a bundled driver rejects. The class itself is valid, so only its users would fail. */
export function warnOfInvalidParameters(
  { component, logicalName }: NamedComponent,
  args: Partial<ClassDriverArgs> & { readonly parameters?: unknown; readonly authenticationType?: unknown },
  use: ClassUse,
): void {
  if (args.parameters === undefined) return;
  const settings: Record<string, unknown> = args.driver?.reference() ?? { driverName: args.driverName };
  const warn = async () => {
    // A first preview knows only some of these.
    const [driverName, contract, command] = await Promise.all(
      ["driverName", "contract", "command"].map(async (key) => (await resolveInput(settings[key])).value),
    );
    const [s3, postgres] = ["s3", "postgres"].map((key) => (settings[key] === undefined ? undefined : {}));
    const { value: parameters, isSecret: secretParameters } = await resolveInput(args.parameters);
    const problem = classParametersProblem({ driverName, contract, command, s3, postgres }, use, {
      parameters,
      secretParameters,
      authenticationType: (await resolveInput(args.authenticationType)).value,
    });
    if (problem === undefined) return;
    const text = `${component.constructor.name} ${logicalName} ${problem}. Every new use of the class fails until you correct it.`;
    await pulumi.log.warn(withCode("InvalidArgument", text), component);
  };
  // A failed input reports its error where it is consumed.
  warn().catch(() => undefined);
}
