import type { Model } from "../../lifecycle/model";
import { claimedModel } from "../claimed/model";
import { api } from "./api";
import { crds } from "./crds";

export const objectstorageV1alpha1 = claimedModel(api, crds);

export function createModel(): Model {
  return objectstorageV1alpha1;
}
