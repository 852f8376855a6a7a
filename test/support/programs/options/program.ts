// Declares each subject with the options of `table.ts`. UPDATE is 1 or 2. ONLY selects one resource by its name.
import { appendFileSync } from "node:fs";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../../index";
import { failureOf, nameOf, rows, subjects, type Context, type Options, type Subject } from "./table";

const { UPDATE, ONLY, THEIR_KUBECONFIG: kubeconfig = "" } = process.env;
const update = UPDATE === "1" ? 1 : 2;
const namespace = "staging";
const [applied, ignored] = [{ value: `applied-${update}` }, { value: `ignored-${update}` }];

const provider = new k8s.Provider("theirs", { kubeconfig, context: "their-context" });
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const theirs = { providers: [provider] };
const model = cosi.objectstorage;

function dependencies() {
  const bucketClass = new model.BucketClass("twin", { driver, deletionPolicy: "Delete" }, theirs);
  const bucketAccessClass = new model.BucketAccessClass(
    "twin",
    { driver, authenticationType: "Key" },
    theirs,
  );
  const bucketClaim = new model.BucketClaim("twin", { namespace, bucketClass, protocols: ["S3"] }, theirs);
  const app = new cosi.AppBucket("twin", { namespace, driver });
  const bucket = new cosi.Bucket("twin", { driver });
  const parent = new pulumi.ComponentResource("test:index:Parent", "twin");
  const dependsOn = [bucketAccessClass, bucketClaim, app, parent];
  const leader = new cosi.BucketAccess(
    "leader",
    { bucket, rotation: { trigger: `${update}` } },
    { dependsOn },
  );
  return { bucketClass, bucketAccessClass, bucketClaim, leader };
}

const shared = ONLY?.startsWith("core-") ? undefined : dependencies();
const group = new pulumi.ComponentResource(`test:index:${update === 1 ? "First" : "Second"}Group`, "group");
const urnOf = (type: string, name: string) => `urn:pulumi:test::program::${type}::${name}`;

const types: Partial<Record<Subject, string>> = {
  app: "cosi:index:AppBucket",
  core: "pulumi-nodejs:dynamic/cosi:Bucket",
  parent: "test:index:Parent",
};

function create(subject: Subject, name: string, opts: Options, more: object): pulumi.Resource {
  const discarded = { driver, deletionPolicy: "Delete", protectData: false } as const;
  const app = { ...discarded, namespace, secretLabels: applied, secretAnnotations: ignored, ...more };
  const metadata = { labels: applied, annotations: ignored };
  if (subject === "core") {
    const settings = { tags: { ...applied, ignored: ignored.value } };
    return new cosi.Bucket(name, { ...discarded, settings, ...more }, opts);
  }
  if (shared === undefined) throw new Error("a component needs its dependencies");
  const { bucketClass, bucketAccessClass, bucketClaim } = shared;
  switch (subject) {
    case "app":
      return new cosi.AppBucket(name, app, opts);
    case "class":
      return new model.BucketClass(name, { driver, ...metadata }, opts);
    case "claim":
      return new model.BucketClaim(name, { namespace, bucketClass, protocols: ["S3"], ...metadata }, opts);
    case "access": {
      const args = { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: name };
      return new model.BucketAccess(name, { ...args, ...metadata }, opts);
    }
    case "parent": {
      const parent = new pulumi.ComponentResource("test:index:Parent", name, {}, opts);
      return new cosi.AppBucket(name, app, { parent });
    }
  }
}

function declare(subject: Subject, name: string): void {
  const own = rows.filter(
    ([option, { skips }]) => nameOf(option, subject) === name && !skips?.includes(subject),
  );
  const [[option, row] = []] = own;
  if (option === undefined || row === undefined || (update === 2 && row.set === "removed")) {
    // The delete hooks of a removed resource must still be registered.
    for (const [, { options }] of own) options(contextOf(subject, name));
    return;
  }
  if (failureOf(row, subject) !== undefined && ONLY === undefined) return;
  const context = contextOf(subject, name);
  const opts = own.reduce<Options>((all, [, { options }]) => pulumi.mergeOptions(all, options(context)), {});
  const register = () => {
    try {
      const more = row.alone?.includes(subject) ? row.bucketArgs?.(update) : undefined;
      create(subject, name, opts, more ?? {}).urn.apply(() => {
        context.note("registered");
      });
    } catch (error) {
      context.note(`rejected ${String(error)}`);
    }
  };
  // The engine can only look up a resource that is registered.
  if (option === "urn") shared?.leader.urn.apply(register);
  else register();
}

function contextOf(subject: Subject, name: string): Context {
  const note = (text: string): undefined => {
    appendFileSync("notes.txt", `${name} ${text}\n`);
  };
  const isApp = subject === "app" || subject === "parent";
  const changed = isApp
    ? (["secretLabels", "secretAnnotations"] as const)
    : (["labels", "annotations"] as const);
  return {
    subject,
    name,
    update,
    changedArguments: subject === "core" ? ["settings", "settings.tags.ignored"] : changed,
    leader: shared?.leader ?? driver,
    twinUrn: urnOf(types[subject] ?? "", "twin"),
    firstGroupUrn: urnOf("test:index:FirstGroup", "group"),
    group,
    provider,
    note,
    hook: (hook) =>
      new pulumi.ResourceHook(`${name} ${hook}`, ({ type }) => {
        note(`${hook} ${type}`);
      }),
  };
}

for (const subject of subjects)
  for (const name of new Set(rows.map(([option]) => nameOf(option, subject))))
    if (ONLY === undefined || ONLY === name) declare(subject, name);
