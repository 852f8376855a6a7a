import { createHash, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { errorText } from "../../provider/util/error-text";
import type { ImportedDriver } from "./arguments";
import type { ImportedClaim } from "./claims";
import { ImportError } from "./import-error";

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

const listFile = "claims.json";

export interface WrittenProject {
  /** The files that were created. */
  readonly files: readonly string[];
  readonly project: string;
}

/** All project files except claims.json. */
function projectFiles(name: string, program: string): Readonly<Record<string, string>> {
  return {
    "index.ts": program,
    "Pulumi.yaml": [`name: ${name}`, "runtime: nodejs", "description: Adopted bucket claims", ""].join("\n"),
    "package.json": json(packageManifest(name)),
    "tsconfig.json": json({
      compilerOptions: {
        target: "es2022",
        module: "nodenext",
        types: ["node"],
        strict: true,
        exactOptionalPropertyTypes: true,
        skipLibCheck: true,
      },
      files: ["index.ts"],
    }),
  };
}

/**
 * Writes the missing project files. claims.json comes last, so its presence means that the project is complete. It
 * is never overwritten, because the next `up` would remove the claims that the new list omits.
 */
export function writeProject(
  folder: string,
  driver: ImportedDriver | undefined,
  claims: readonly ImportedClaim[],
  bucketClaims?: readonly object[],
): WrittenProject {
  const declared = json({ driver, claims, bucketClaims });
  const project = newProjectName(folder, declared);
  const program = projectFiles(project, driver === undefined ? controllerProgramText : programText);
  try {
    const existing = namesIn(folder);
    rejectOtherProject(folder, existing, program);
    fs.mkdirSync(folder, { recursive: true });
    const absent = Object.entries(program).filter(([name]) => !existing.includes(name));
    for (const [name, text] of [...absent, [listFile, declared] as const]) {
      writeNewFile(path.join(folder, name), text);
    }
    return { files: [listFile, ...absent.map(([name]) => name)], project };
  } catch (error) {
    if (error instanceof ImportError) throw error;
    throw new ImportError(`the program cannot be written to ${folder}: ${errorText(error)}`);
  }
}

function rejectOtherProject(
  folder: string,
  existing: readonly string[],
  program: Readonly<Record<string, string>>,
): void {
  if (existing.includes(listFile)) {
    throw new ImportError(
      `${path.join(folder, listFile)} already exists. Use another folder, or add the claims to that file.`,
    );
  }
  const foreign = foreignFiles(folder, existing, program);
  if (foreign.length === 0) return;
  throw new ImportError(
    `${folder} has ${foreign.join(" and ")} from another project. Use another folder with --out.`,
  );
}

function namesIn(folder: string): string[] {
  try {
    return fs.readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

function packageManifest(name: string) {
  const ranges = ownManifest();
  const pick = (names: readonly string[]): Record<string, string> =>
    Object.fromEntries(names.map((name) => [name, ranges[name] ?? "*"]));
  return {
    name,
    private: true,
    main: "index.ts",
    dependencies: pick(["@pulumi/kubernetes", "@pulumi/pulumi", "pulumi-cosi"]),
    devDependencies: pick(["@types/node", "ts-node", "typescript"]),
  };
}

/** Version ranges of this package and its dependencies. */
function ownManifest(): Readonly<Record<string, string>> {
  const file = require.resolve("pulumi-cosi/package.json");
  const { version, dependencies, devDependencies } = JSON.parse(fs.readFileSync(file, "utf8")) as {
    version: string;
    dependencies: Record<string, string>;
    devDependencies?: Record<string, string>;
  };
  return { ...devDependencies, ...dependencies, "pulumi-cosi": `^${version}` };
}

function json(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}

/** Files that determine which program Pulumi runs. Case-insensitive, like some file systems. */
const projectFilePattern = /^(?:pulumi\.(?:ya?ml|json)|package\.json|tsconfig\.json|index\..+)$/i;

/**
 * Returns the project files that differ from the generated ones. They are not interpreted, because there are too
 * many ways to select another program.
 */
function foreignFiles(
  folder: string,
  existing: readonly string[],
  program: Readonly<Record<string, string>>,
): string[] {
  const isForeign = (name: string): boolean => {
    const text = program[name];
    return text === undefined || readText(path.join(folder, name)) !== text;
  };
  return existing.filter((name) => projectFilePattern.test(name) && isForeign(name)).sort();
}

/** Reads a regular file with normalized line endings. Returns `undefined` for a link or directory. */
function readText(file: string): string | undefined {
  return fs.lstatSync(file).isFile() ? fs.readFileSync(file, "utf8").replaceAll("\r\n", "\n") : undefined;
}

/**
 * Creates a file atomically.
 *
 * @throws ImportError if the name exists.
 */
function writeNewFile(file: string, text: string): void {
  // Pulumi ignores this name, so a file left by a killed run is harmless.
  const part = path.join(path.dirname(file), `.${path.basename(file)}.${randomUUID()}.part`);
  try {
    fs.writeFileSync(part, text, { flag: "wx" });
    // Unlike a rename, a link never overwrites the file of a concurrent run.
    fs.linkSync(part, file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    throw new ImportError(
      `${file} was created by another process and was not overwritten. Use a separate folder for each run.`,
    );
  } finally {
    fs.rmSync(part, { force: true });
  }
}

const maxPrefixLength = 40;

/**
 * Builds a project name from the folder name and a hash of its path and claims. Two programs with one name would
 * share a stack and remove each other's claims. The path alone is not enough, because CI jobs reuse it.
 */
function newProjectName(folder: string, declared: string): string {
  const location = path.resolve(folder);
  const start = path
    .basename(location)
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .slice(0, maxPrefixLength)
    .replace(/^-+|-+$/g, "");
  const hash = createHash("sha256")
    .update(JSON.stringify([location, declared]))
    .digest("hex");
  return `${start === "" ? "object-bucket-claims" : start}-${hash.slice(0, 8)}`;
}
