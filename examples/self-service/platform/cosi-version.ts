import * as pulumi from "@pulumi/pulumi";

/** The API of the cluster's COSI release: v1alpha1 for v0.2.2, and v1alpha2 for v0.3.0-rc1. */
export const cosiVersion =
  new pulumi.Config().get("cosiVersion", { allowedValues: ["v1alpha1", "v1alpha2"] as const }) ?? "v1alpha1";
