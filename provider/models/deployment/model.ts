import type { Model } from "../../lifecycle/model";
import { claimedModel } from "../claimed/model";
import { crdsFor } from "./crds";
import { apiOf } from "./kinds";

export function createModel(group: string): Model {
  return claimedModel(apiOf(group), crdsFor(group));
}
