import { usedRightsParameters, type RightsParameter } from "../../../contracts/extension/key-rights";
import { hasTrait, traitsOf } from "../../../contracts/traits";
import type { CheckFailures } from "../../../pulumi/check-failures";
import type { RunContext } from "../../../run/context";
import { isAppAccessUrn, isAppBucketUrn } from "../../../util/type-token";
import { isUnknown, readRecord, readStringMap } from "../../../util/values";
import { CosiError, revert } from "../../../util/errors";
import { isBundledS3Driver, recordedUnsupported, servesExtension } from "../../driver/capabilities";
import { adopted } from "../adopting/existing-account";
import type { AccessInputs } from "../inputs";
import type { AccessOutputs } from "../state";
import { accessModeProblem } from "../../../contracts/fields/access-mode";

/**
 * The parameters that limit the key's rights, and for which the driver must report a capability. A driver that silently
 * ignored one would issue a key with more rights than the program declares.
 *
 * This covers the parameters that a component derives from its inputs, and those for the bundled driver. Parameters
 * that the user passes to another driver mean whatever that driver defines, so they are not checked.
 */
export function enforcedRights(inputs: AccessInputs): (RightsParameter | "accessMode")[] {
  if (adopted(inputs) !== undefined) return [];
  const { driver, parent, typedParameters = [] } = inputs;
  const parameters = readRecord(inputs.parameters);
  const isBundled = hasTrait(driver, "hasS3Features") && isBundledS3Driver(driver);
  const used = usedRightsParameters((name) => (isUnknown(parameters[name]) ? undefined : parameters[name]));
  const hasTypedMode = "accessMode" in parameters && (isAppBucketUrn(parent) || isAppAccessUrn(parent));
  return [
    ...(hasTypedMode && !hasTrait(driver, "namesRights") ? (["accessMode"] as const) : []),
    ...used.filter((name) => isBundled || typedParameters.includes(name)),
  ];
}

/** Rejects the parameters in the preview if the driver's capabilities are known. The grant checks them again. */
export function checkEnforcedRights(ctx: RunContext, failures: CheckFailures, inputs: AccessInputs): void {
  if (hasTrait(inputs.driver, "namesRights") && adopted(inputs) === undefined)
    failures.validate("parameters", readStringMap(inputs.parameters)["accessMode"], accessModeProblem);
  const problem = recordedUnsupported(ctx, inputs.driver, enforcedRights(inputs));
  if (problem !== undefined) failures.add("", problem, "UnsupportedFeature");
}

/**
 * Stops a change to a contract without access modes. A vendor's driver would get `accessMode` as a parameter, and if it
 * ignores that, the next rotation would silently grant full rights.
 */
export function requireModeKept(ctx: RunContext, olds: AccessOutputs, news: AccessInputs): void {
  const { __grantedWith: contract = olds.driver.contract } = olds;
  const { accessMode = "rw" } = readStringMap(news.parameters);
  const losesModes =
    hasTrait({ contract }, "namesRights") && traitsOf(news.driver.contract)?.namesRights === false;
  if (!losesModes || accessMode === "rw" || adopted(news) !== undefined || servesExtension(ctx, news.driver))
    return;
  throw new CosiError("UnsupportedFeature", [
    `Access ${olds.logicalName} is limited by accessMode, which the contract ${news.driver.contract} cannot request.`,
    revert(`Revert the Driver's contract to ${contract}.`),
    "Alternatively, replace accessMode with the driver's own parameters. If the driver reads a parameter of that name, declare a new access.",
  ]);
}

/** The prefix of an access with the bundled driver. */
export function keyPrefixOf({ driver, parameters }: AccessInputs): string | undefined {
  return hasTrait(driver, "hasS3Features") && isBundledS3Driver(driver) ? parameters?.["prefix"] : undefined;
}
