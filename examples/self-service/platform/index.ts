// Install COSI's controller and CRDs first:
// https://github.com/kubernetes-sigs/container-object-storage-interface/tree/v0.2.2#readme
// The other steps are in docs/teams.md.
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
import { driverName } from "./driver";
import { addTeam } from "./teams";

const config = new pulumi.Config();

// Every team can use every class.
new cosi.objectstorage.BucketClass("standard", {
  mode: "controller",
  driverName,
  deletionPolicy: config.get("deletionPolicy") ?? "Retain",
});
new cosi.objectstorage.BucketAccessClass("read-write", {
  mode: "controller",
  driverName,
  authenticationType: "Key",
  parameters: { accessMode: "rw" },
});

for (const team of config.requireObject<string[]>("teams")) addTeam(team);
