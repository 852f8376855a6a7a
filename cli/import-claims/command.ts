import { moveSteps } from "../../provider/models/objectstorage-v1alpha2/moved";
import type { Command, Terminal } from "../command";
import { exitCodes } from "../exit-codes";
import { InputError, limitsText, maxListMiB, readFileText } from "../input";
import { oneLine, printable } from "../printable";
import { installStep, type WrittenProject } from "../project-folder";
import { UsageError } from "../usage-error";
import { readImportArguments, type ImportArguments } from "./arguments";
import { selectClaims } from "./claims";
import { readLists, type ClusterLists, type ListText } from "./cluster-lists";
import { selectCosiClaims } from "./cosi-claims";
import { listing } from "./list-text";
import { runMove } from "./move/command";
import { moveListing } from "./move/scripts";
import { writeProject } from "./project";

const help = `pulumi-cosi import-claims: generate a Pulumi program that adopts existing claims

  kubectl get obc -A -o json | pulumi-cosi import-claims --endpoint https://s3.example.com --out claims
  kubectl get bucketclaims,bucketaccesses -A -o json | pulumi-cosi import-claims --mode controller --out claims
  pulumi-cosi import-claims claims.json --endpoint https://s3.example.com --out claims [options]

Writes claims.json, index.ts, Pulumi.yaml, package.json and tsconfig.json. It contacts no cluster or store and ignores
Secrets. Adopted buckets are never deleted, and their keys are never revoked.

  --mode <mode>              direct (default): adopt ObjectBucketClaims whose operator is stopped
                             controller: adopt ObjectBucketClaims and COSI claims while their controller keeps running
  --endpoint <address>       The store's address, https://host[:port]. The program then starts the bundled S3 driver
                             Or a running COSI driver: unix:///path/driver.sock, or dns:///host:port with TLS
  --driver-name <name>       Expected name of a running driver (default: the name reported on the first update)
  --out <folder>             Output folder. It must not contain claims.json or another project
  --class <name>             Only import claims of this class (repeatable)
  --object-buckets <file>    Output of kubectl get ob -o json, to check each claim's ObjectBucket
  --storage-classes <file>   Output of kubectl get sc -o json, to check that all claims use one store
  --to v1alpha2              Write no program, but the objects and scripts that move a cluster to COSI v1alpha2
                             (${moveSteps}). It takes only --out, and this input:
                             ${moveListing}
  -h, --help

One input can hold all kinds: kubectl get obc,ob,sc -A -o json. YAML with one or more documents also works.

${limitsText(maxListMiB)}

Exit code: 0 all claims imported; 1 some left out; 2 usage error; 3 the command failed.
`;

/** `pulumi-cosi import-claims`. */
export const command: Command = {
  run: async (args, terminal) => {
    const options = readImportArguments(args);
    if (options.help) {
      terminal.out(help);
      return exitCodes.ok;
    }
    return runImport(options, terminal);
  },
};

async function runImport(options: ImportArguments, terminal: Terminal): Promise<number> {
  const { file, objectBuckets, storageClasses, classes, driver, folder } = options;
  const claims = file === undefined ? await readStdin(terminal) : await readText(file);
  const lists = readLists(
    claims,
    objectBuckets === undefined ? undefined : await readText(objectBuckets),
    storageClasses === undefined ? undefined : await readText(storageClasses),
  );
  if (options.isMove) return runMove(claims.source, lists, folder, terminal);
  const { imported, warnings, ...selection } = selectClaims(lists, classes, driver ? "direct" : "controller");
  const cosi = driver ? undefined : selectCosiClaims(lists, classes);
  const count = imported.length + (cosi?.imported.length ?? 0);
  const skipped = [...selection.skipped, ...(cosi?.skipped ?? [])];
  if (driver && lists.bucketClaims.length > 0)
    terminal.err("warning: BucketClaims are only imported with --mode controller.\n");
  const ofV1alpha2 =
    `${claims.source} has COSI objects of v1alpha2, for which this command writes no program. ` +
    "Declare them with adopt: true (docs/controller-mode.md#adopt-claims).";
  if (lists.hasV1alpha2 && count === 0 && skipped.length === 0) throw new InputError(ofV1alpha2);
  if (lists.hasV1alpha2) terminal.err(printable(`warning: ${ofV1alpha2}\n`));
  if (count === 0 && skipped.length === 0) {
    const wanted = classes.length === 0 ? "" : ` of the StorageClass ${classes.join(" or ")}`;
    throw new InputError(
      `${claims.source} has no ObjectBucketClaim${driver ? "" : " or BucketClaim"}${wanted}, so no program is written`,
    );
  }
  for (const text of oneLine(warnings)) terminal.err(`warning: ${printable(text)}\n`);
  for (const { claim, reason } of oneLine(skipped)) terminal.err(printable(`left out: ${claim} ${reason}\n`));
  if (count > 0) {
    terminal.out(
      summary(options, writeProject(folder, driver, imported, cosi?.imported), count, skipped.length, lists),
    );
  }
  return skipped.length === 0 ? exitCodes.ok : exitCodes.leftOut;
}

function summary(
  { folder, driver }: ImportArguments,
  { files, project }: WrittenProject,
  count: number,
  skipped: number,
  lists: ClusterLists,
): string {
  const claims = count === 1 ? "1 claim" : `${count} claims`;
  const others = skipped === 0 ? "" : `, ${skipped} left out`;
  return [
    `${claims} in ${folder}${others}; written: ${files.join(", ")}`,
    ...(driver ? uncheckedKinds(lists) : []),
    `The project is ${project}. Do not use another program with the stack ${project}/prod:`,
    "pulumi up removes the claims that the program does not declare.",
    driver ? "Stop the operator that serves these claims." : "Keep the controller or operator running.",
    installStep(),
    ...credentialsStep(driver),
    "Then run pulumi stack init prod, pulumi up and pulumi preview --expect-no-changes.",
    "",
  ].join("\n");
}

function credentialsStep(driver: ImportArguments["driver"]): string[] {
  if (driver === undefined || !("s3" in driver)) return [];
  const prefix = driver.s3.credentialsFromEnv;
  return [
    `Set ${prefix}_ACCESS_KEY_ID and ${prefix}_SECRET_ACCESS_KEY to the key of the store's administrator.`,
  ];
}

function uncheckedKinds({ objectBuckets, storageClasses }: ClusterLists): string[] {
  const absent = [
    ...(objectBuckets === undefined ? ["ObjectBuckets"] : []),
    ...(storageClasses === undefined ? ["StorageClasses"] : []),
  ];
  return absent.length === 0
    ? []
    : [`Not checked, because the input lacks them (${listing}): ${absent.join(", ")}.`];
}

async function readStdin({ input }: Terminal): Promise<ListText> {
  if (input === undefined) {
    throw new UsageError("No input. Pass a file, or pipe in the output of kubectl get obc -A -o json.");
  }
  return { source: "the input", text: await input(maxListMiB) };
}

async function readText(file: string): Promise<ListText> {
  return { source: file, text: await readFileText(file, maxListMiB) };
}
