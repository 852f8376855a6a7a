import { json, writeProjectFolder, type WrittenProject } from "../project-folder";
import type { ImportedDriver } from "./arguments";
import type { ImportedClaim } from "./claims";

/** The generated program, which reads its claims from `claims.json`. */
export const programText = `import * as fs from "node:fs";
import * as path from "node:path";
import * as cosi from "pulumi-cosi";

/** Written by \`pulumi-cosi import-claims\`. */
interface Imported {
  driver: cosi.DriverArgs;
  claims: (Omit<cosi.objectbucket.ObjectBucketClaimArgs, "driver" | "adopt"> & { resource: string })[];
}
const text = fs.readFileSync(path.join(__dirname, "claims.json"), "utf8");
const { driver: driverArgs, claims } = JSON.parse(text) as Imported;

const driver = new cosi.Driver("store", driverArgs);

for (const { resource, ...claim } of claims) {
  // Adopts the claim with its ObjectBucket, Secret and ConfigMap. No bucket is created.
  new cosi.objectbucket.ObjectBucketClaim(resource, { ...claim, driver, adopt: true });
}
`;

const controllerProgramText = `import * as fs from "node:fs";
import * as path from "node:path";
import { objectbucket, objectstorage } from "pulumi-cosi";

type Named<Args> = Args & { resource: string };
type Access = Named<Omit<objectstorage.BucketAccessOptions, "bucketClaim">>;

/** Written by \`pulumi-cosi import-claims\`. */
interface Imported {
  claims: Named<objectbucket.ObjectBucketClaimArgs>[];
  bucketClaims: Named<objectstorage.BucketClaimArgs & { accesses: Access[] }>[];
}
const text = fs.readFileSync(path.join(__dirname, "claims.json"), "utf8");
const { claims, bucketClaims } = JSON.parse(text) as Imported;

for (const { resource, ...claim } of claims) {
  new objectbucket.ObjectBucketClaim(resource, { ...claim, mode: "controller", adopt: true });
}
for (const { resource, accesses, ...claim } of bucketClaims) {
  const bucketClaim = new objectstorage.BucketClaim(resource, { ...claim, mode: "controller", adopt: true });
  for (const { resource: name, ...access } of accesses) {
    new objectstorage.BucketAccess(name, { ...access, bucketClaim, adopt: true });
  }
}
`;

/** Writes a project that reads its claims from claims.json. @throws InputError */
export function writeProject(
  folder: string,
  driver: ImportedDriver | undefined,
  claims: readonly ImportedClaim[],
  bucketClaims?: readonly object[],
): WrittenProject {
  return writeProjectFolder(folder, {
    description: "Adopted bucket claims",
    fallbackName: "object-bucket-claims",
    declarations: { file: "claims.json", text: json({ driver, claims, bucketClaims }), noun: "claims" },
    program: driver === undefined ? controllerProgramText : programText,
  });
}
