import { claimedModel } from "../claimed/model";
import type { Model } from "../../lifecycle/model";
import { apiOf } from "./api";
import { definitionsFor } from "./crds";

/** The API of the Deployment Interface, in a group. */
export function deploymentModel(group: string): Model {
  return claimedModel(apiOf(group), definitionsFor(group));
}
