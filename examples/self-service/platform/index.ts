// Install COSI's controller and CRDs first. All steps are in examples/self-service/README.md.
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
import "./bucket-settings";
import { cosiVersion } from "./cosi-version";
import { driverName } from "./store";
import { addTeam, createNamespace, existingNamespace } from "./teams";

const config = new pulumi.Config();

// Every team can use every class.
const common = { mode: "controller", apiVersion: `objectstorage.k8s.io/${cosiVersion}`, driverName } as const;
const deletionPolicy = config.get("deletionPolicy") ?? "Retain";
new cosi.objectstorage.BucketClass("standard", { ...common, deletionPolicy });
new cosi.objectstorage.BucketClass("limited", {
  ...common,
  deletionPolicy,
  parameters: { maxSize: config.get("quota") ?? "10Gi" },
});
new cosi.objectstorage.BucketAccessClass("read-write", {
  ...common,
  authenticationType: "Key",
  parameters: { accessMode: "rw" },
});
new cosi.objectstorage.BucketAccessClass("read-only", {
  ...common,
  authenticationType: "Key",
  parameters: { accessMode: "ro" },
});

const teams = config.requireObject<string[]>("teams");
const existing = config.getObject<string[]>("existingNamespaces") ?? [];
const unknown = existing.find((name) => !teams.includes(name));
if (unknown !== undefined)
  throw new pulumi.RunError(`existingNamespaces has "${unknown}", but teams does not. Correct one of them.`);
const maxClaims = config.getNumber("maxClaims", { min: 0 }) ?? 20;
for (const team of teams)
  addTeam(team, existing.includes(team) ? existingNamespace(team) : createNamespace(team), maxClaims);
