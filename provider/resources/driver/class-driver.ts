import { isRecord } from "../../util/values";
import { modelNamed } from "../model-registry";
import { currentReference, isOtherDriver } from "./driver-reference";
import type { DriverReference } from "../../driver/reference";
import type { RunContext } from "../../run/context";

/**
 * Keeps a resource on its original driver when its class is pointed at a different one. Applies to models whose
 * classes name a provisioner.
 *
 * @returns True if the driver was kept. `check` must then mark its secrets, because they no longer come from the
 * program.
 */
export function keepClassDriver<Inputs extends { driver: DriverReference; objects?: { model: string } }>(
  ctx: RunContext,
  olds: Partial<Inputs>,
  inputs: Inputs,
  className: keyof Inputs,
): boolean {
  const { driver } = olds;
  if (driver === undefined || olds[className] === undefined || olds[className] !== inputs[className])
    return false;
  const { objects } = inputs;
  if (objects === undefined || !isRecord(objects) || !modelNamed(objects.model).namesProvisioners)
    return false;
  if (!isOtherDriver(driver, inputs.driver)) return false;
  inputs.driver = currentReference(ctx, driver);
  return true;
}
