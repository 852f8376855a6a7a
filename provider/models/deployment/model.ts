import type { Model } from "../../lifecycle/model";
import { claimedModel } from "../claimed/model";
import { apiOf } from "./api";
import { definitionsFor } from "./crds";

export function createModel(group: string): Model {
  return claimedModel(apiOf(group), definitionsFor(group));
}
