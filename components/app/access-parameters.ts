import type * as pulumi from "@pulumi/pulumi";
import { accessModes, type AccessMode } from "../../provider/contracts/contract";
import {
  deletePrefixesConflict,
  parseRights,
  rightDefinitions,
  rightsParameters,
  usedRightsParameters,
  type RightsParameter,
} from "../../provider/contracts/extension/key-rights";
import type { BucketAccessArgs } from "../../provider/resources/bucket-access/bucket-access";
import { select } from "../../provider/util/select";
import { withoutNulls } from "../../provider/util/values";
import { limitedMode } from "../claimed/additional-claims";
import { oneOf, ProblemError, validateInput } from "../kubernetes/validation";
import type { AppScope } from "./scope";
import type { GrantArgs } from "./storage";

type Parameters = Record<string, string>;

interface Rights extends Partial<Record<RightsParameter, unknown>> {
  readonly accessMode?: AccessMode;
  readonly accessParameters?: Parameters;
}

/** The parameters of a claim's class, which set the rights of the claim's own key. */
export type ClassParameters = () => pulumi.Output<Parameters>;

/** Converts the typed rights of a key to parameters of its grant. @internal */
export function accessParameters(
  scope: AppScope,
  args: GrantArgs,
  classParameters?: ClassParameters,
): Pick<BucketAccessArgs, "parameters" | "typedParameters"> {
  const rights = select(args, ["accessMode", ...rightsParameters, "accessParameters"]);
  if (Object.keys(rights).length === 0 && classParameters === undefined) return {};
  const typedParameters = rightsParameters.filter((name) => name in rights);
  return {
    parameters: validateInput<[Rights, Parameters], Parameters>(
      scope,
      [rights, classParameters?.() ?? {}],
      ([known, ofClass]) => parametersOf(withLimitsOf(ofClass, withoutNulls(known))),
    ),
    ...(typedParameters.length === 0 ? {} : { typedParameters }),
  };
}

/** A further key for a claim keeps the limits of the claim's class, unless it sets that right itself. */
function withLimitsOf(ofClass: Parameters, rights: Rights): Rights {
  const inherited = (["prefix", "allowDelete"] as const).filter((name) => rights[name] === undefined);
  const accessMode = limitedMode("accessMode", rights.accessMode, ofClass["accessMode"]);
  return {
    ...rights,
    ...(accessMode && { accessMode }),
    accessParameters: { ...select(ofClass, inherited), ...rights.accessParameters },
  };
}

/** Defaults are not sent, so that writing one out keeps the key. */
function parametersOf({ accessParameters: given = {}, ...typed }: Rights): Parameters {
  // Another driver may define the newer names itself, so they only conflict with a typed input.
  const conflict = ["accessMode", ...Object.keys(typed)].find((name) => given[name] !== undefined);
  if (conflict !== undefined)
    throw new ProblemError(`accessParameters has the key ${conflict}. Use the ${conflict} input instead.`);
  const rights: Parameters = {};
  for (const name of rightsParameters)
    if (typed[name] !== undefined) rights[name] = parameterOf(name, typed[name]);
  const problem = deletePrefixesConflict(parseRights((name) => rights[name] ?? given[name]));
  if (problem !== undefined && "deletePrefixes" in rights)
    throw new ProblemError(`deletePrefixes ${problem}.`);
  const accessMode = oneOf("accessMode", typed.accessMode ?? "rw", accessModes);
  const used = usedRightsParameters((name) => rights[name]);
  return { ...given, ...(accessMode === "rw" ? {} : { accessMode }), ...select(rights, used) };
}

/** The constructor cannot validate the types of outputs. */
function parameterOf(name: RightsParameter, input: unknown): string {
  const { type, problem } = rightDefinitions[name];
  const parameter = type.format(input);
  if (parameter === undefined) throw new ProblemError(`${name} must be ${type.name}.`);
  const reason = problem(parameter);
  if (reason !== undefined) throw new ProblemError(`${name} ${reason}.`);
  return parameter;
}
