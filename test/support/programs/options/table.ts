// What each of Pulumi's resource options does. `program.ts` sets them, and `resource-options.test.ts` checks them.
import * as pulumi from "@pulumi/pulumi";
import type { StepEventMetadata } from "@pulumi/pulumi/automation";

export type Options = pulumi.ComponentResourceOptions & pulumi.CustomResourceOptions;

/** A new option or hook in the SDK fails the type check until it has a row. */
export type Option =
  | Exclude<keyof pulumi.ComponentResourceOptions | keyof pulumi.CustomResourceOptions, "hooks">
  | `hooks.${keyof pulumi.ResourceHookBinding}`;

/** What gets the option. `core` is a Bucket, and `parent` a user's component that contains an AppBucket. */
export const subjects = ["app", "class", "claim", "access", "core", "parent"] as const;
export type Subject = (typeof subjects)[number];

/** `Works` has the effect of the row and no warning, `Warns` only the warning, and `Ignored` neither. */
export type Verdict = "Works" | "Warns" | "Rejected" | "Ignored";

/** What the program offers to a row. */
export interface Context {
  readonly subject: Subject;
  readonly name: string;
  /** The second update changes the two arguments, and replaces `leader`. */
  readonly update: 1 | 2;
  readonly changedArguments: readonly [applied: string, ignored: string];
  /** Without `dependsOn`, it is created after every subject. */
  readonly leader: pulumi.Resource;
  /** The URN of another resource of the subject's type. */
  readonly twinUrn: string;
  /** A component, which the second update exchanges for one of another type. */
  readonly group: pulumi.Resource;
  readonly firstGroupUrn: string;
  readonly provider: pulumi.ProviderResource;
  readonly note: (text: string) => undefined;
  /** A hook that notes `<hook> <type of the resource>`. */
  readonly hook: (hook: string) => pulumi.ResourceHook;
}

/** What the engine did with the custom resources of one subject. */
export interface Observed {
  /** The steps of each update. The second has those that change something. */
  readonly created: readonly StepEventMetadata[];
  readonly changed: readonly StepEventMetadata[];
  /** What the second update printed for `changed`. */
  readonly diffs: string;
  readonly hasFailed: boolean;
  /** The store has its bucket after the second update. */
  readonly hasBucket: boolean;
  readonly startedAfterLeader: boolean;
  readonly notes: readonly string[];
}

export interface Row {
  readonly verdicts: readonly [component: Verdict, core: Verdict, parent: Verdict];
  readonly options: (context: Context) => Options;
  /** True if the option did to the bucket, key or object what it does to a native resource. */
  readonly hadEffect: (observed: Observed) => boolean;
  /** The rows share one set of subjects, which the second update keeps, unless they name the set that it removes. */
  readonly set?: "removed";
  /** These subjects get a resource with only this option, because another would hide its effect. */
  readonly alone?: readonly Subject[];
  /** Further arguments of those resources. */
  readonly bucketArgs?: (update: 1 | 2) => object;
  /** These subjects are not run. Each would need a resource of its own, and takes the same path as one that is. */
  readonly skips?: readonly Subject[];
  /** The error of a core resource that its constructor does not reject. It needs a preview of its own. */
  readonly failsCore?: RegExp;
  /** A provider rejects it on a component with data or a key, which needs a preview of its own. A class only warns. */
  readonly isDecisive?: true;
}

const isReplaced = ({ changed }: Observed) => changed.some(({ op }) => op === "replace");
const mentions = (value: unknown, text: string) => JSON.stringify(value).includes(text);
const usesProvider = ({ created }: Observed) =>
  mentions(created, "their-context") || mentions(created, "::theirs::");
const isMasked = (value: unknown) => mentions(value ?? null, "[secret]");
const isOfCustom = (note: string) => / (pulumi-nodejs|kubernetes):/.test(note);
const noted = (start: string) => (observed: Observed) =>
  observed.notes.some((note) => note.startsWith(start));

/** True if a subject's hook ran before or after all its children were created or deleted. */
function ran(hook: string, place: 0 | -1, childHook: string) {
  return ({ notes }: Observed) => {
    const seen = notes.filter((note) => note.startsWith(hook) || note.startsWith(childHook));
    return seen.at(place)?.startsWith(hook) === true;
  };
}

/** Notes when each custom resource of the subject has been created or deleted. */
function watchingChildren({ subject, hook }: Context): Options {
  const hooks = { afterCreate: [hook("childCreated")], afterDelete: [hook("childDeleted")] };
  const watch: pulumi.ResourceTransformation = ({ resource, props, opts }) =>
    resource instanceof pulumi.CustomResource ? { props, opts: { ...opts, hooks } } : undefined;
  return subject === "core" ? {} : { transformations: [watch] };
}

export const table: Readonly<Record<Option, Row>> = {
  parent: {
    verdicts: ["Works", "Works", "Works"],
    options: ({ group }) => ({ parent: group }),
    hadEffect: ({ created }) => created.every(({ urn }) => urn.includes("::test:index:FirstGroup$")),
  },
  aliases: {
    verdicts: ["Works", "Works", "Works"],
    options: ({ firstGroupUrn, update }) => (update === 1 ? {} : { aliases: [{ parent: firstGroupUrn }] }),
    hadEffect: ({ changed }) => changed.length > 0 && changed.every(({ op }) => op === "update"),
  },
  dependsOn: {
    verdicts: ["Works", "Works", "Works"],
    options: ({ leader }) => ({ dependsOn: leader }),
    hadEffect: ({ startedAfterLeader }) => startedAfterLeader,
  },
  protect: {
    verdicts: ["Works", "Works", "Works"],
    options: ({ update }) => ({ protect: update === 1 }),
    hadEffect: ({ created }) =>
      created.every((step) => step.new?.protect === true || step.type.endsWith("cosi:BucketAccess")),
  },
  retainOnDelete: {
    verdicts: ["Works", "Works", "Works"],
    options: () => ({ retainOnDelete: true }),
    // The children that a rotation replaces have `deletedWith` instead.
    hadEffect: ({ created }) => created.some((step) => step.new?.retainOnDelete),
  },
  ignoreChanges: {
    verdicts: ["Works", "Works", "Ignored"],
    options: ({ changedArguments: [, ignored] }) => ({ ignoreChanges: [ignored] }),
    hadEffect: ({ changed }) => mentions(changed, "applied-2") && !mentions(changed, "ignored-2"),
  },
  providers: {
    verdicts: ["Works", "Rejected", "Works"],
    options: ({ provider }) => ({ providers: [provider] }),
    hadEffect: usesProvider,
  },
  provider: {
    verdicts: ["Works", "Rejected", "Works"],
    failsCore: /dynamic\/cosi:Bucket/,
    set: "removed",
    options: ({ provider }) => ({ provider }),
    hadEffect: usesProvider,
  },
  transformations: {
    verdicts: ["Works", "Works", "Works"],
    options: ({ note }) => ({
      transformations: [
        ({ type }) => {
          note(`transformation ${type}`);
        },
      ],
    }),
    hadEffect: ({ notes }) => notes.some((note) => note.startsWith("transformation ") && isOfCustom(note)),
  },
  transforms: {
    verdicts: ["Works", "Works", "Works"],
    options: ({ note }) => ({
      transforms: [
        ({ type }) => {
          note(`transform ${type}`);
        },
      ],
    }),
    hadEffect: ({ notes }) => notes.some((note) => note.startsWith("transform ") && isOfCustom(note)),
  },
  stateMigrations: {
    verdicts: ["Works", "Works", "Works"],
    options: ({ note }) => ({
      stateMigrations: [
        ({ oldState }) => {
          note(`migration ${String(oldState.at(-1)?.["type"])}`);
        },
      ],
    }),
    hadEffect: ({ notes }) => notes.some((note) => note.startsWith("migration ") && isOfCustom(note)),
  },
  replacementTrigger: {
    isDecisive: true,
    skips: ["claim", "access"],
    verdicts: ["Rejected", "Works", "Ignored"],
    alone: ["core", "parent"],
    options: ({ update }) => ({ replacementTrigger: update }),
    hadEffect: isReplaced,
  },
  replaceWith: {
    isDecisive: true,
    skips: ["app", "claim", "access"],
    verdicts: ["Rejected", "Works", "Ignored"],
    alone: ["core", "parent"],
    options: ({ leader }) => ({ replaceWith: [leader] }),
    hadEffect: isReplaced,
  },
  replaceOnChanges: {
    isDecisive: true,
    skips: ["app", "claim", "access"],
    verdicts: ["Rejected", "Warns", "Ignored"],
    options: ({ changedArguments: [applied] }) => ({ replaceOnChanges: [applied] }),
    hadEffect: isReplaced,
  },
  deleteBeforeReplace: {
    verdicts: ["Warns", "Works", "Ignored"],
    alone: ["core"],
    // Without the option, a new name creates the new bucket first.
    bucketArgs: (update) => ({ name: `renamed-${update}` }),
    options: () => ({ deleteBeforeReplace: true }),
    hadEffect: ({ changed }) => changed[0]?.op === "delete-replaced",
  },
  deletedWith: {
    verdicts: ["Rejected", "Rejected", "Works"],
    set: "removed",
    alone: ["parent"],
    options: ({ group }) => ({ deletedWith: group }),
    hadEffect: ({ hasBucket }) => hasBucket,
  },
  "hooks.beforeCreate": {
    verdicts: ["Works", "Works", "Works"],
    set: "removed",
    options: (context) => ({
      ...watchingChildren(context),
      hooks: { beforeCreate: [context.hook("beforeCreate")] },
    }),
    hadEffect: ran("beforeCreate", 0, "childCreated"),
  },
  "hooks.afterCreate": {
    // A parent's hook runs when the parent registers its outputs, which this one does at once.
    verdicts: ["Works", "Works", "Ignored"],
    set: "removed",
    options: ({ hook }) => ({ hooks: { afterCreate: [hook("afterCreate")] } }),
    hadEffect: ran("afterCreate", -1, "childCreated"),
  },
  "hooks.beforeUpdate": {
    verdicts: ["Warns", "Works", "Ignored"],
    options: ({ hook }) => ({ hooks: { beforeUpdate: [hook("beforeUpdate")] } }),
    hadEffect: noted("beforeUpdate"),
  },
  "hooks.afterUpdate": {
    verdicts: ["Warns", "Works", "Ignored"],
    options: ({ hook }) => ({ hooks: { afterUpdate: [hook("afterUpdate")] } }),
    hadEffect: noted("afterUpdate"),
  },
  "hooks.beforeDelete": {
    verdicts: ["Warns", "Works", "Ignored"],
    set: "removed",
    options: ({ hook }) => ({ hooks: { beforeDelete: [hook("beforeDelete")] } }),
    hadEffect: ran("beforeDelete", 0, "childDeleted"),
  },
  "hooks.afterDelete": {
    verdicts: ["Works", "Works", "Works"],
    set: "removed",
    options: ({ hook }) => ({ hooks: { afterDelete: [hook("afterDelete")] } }),
    hadEffect: ran("afterDelete", -1, "childDeleted"),
  },
  "hooks.onError": {
    verdicts: ["Warns", "Works", "Ignored"],
    alone: ["app", "core", "parent"],
    // The store creates the bucket, but has no key to encrypt it with.
    bucketArgs: (update) => (update === 1 ? {} : { settings: { encryption: { algorithm: "AES256" } } }),
    options: ({ name, note }) => ({
      hooks: { onError: [new pulumi.ErrorHook(`${name} onError`, () => (note("onError"), false))] },
    }),
    hadEffect: noted("onError"),
  },
  hideDiffs: {
    verdicts: ["Warns", "Works", "Ignored"],
    alone: ["core"],
    options: ({ changedArguments: [applied] }) => ({ hideDiffs: [applied] }),
    hadEffect: ({ diffs }) => diffs.includes("(update)") && !diffs.includes("applied-2"),
  },
  additionalSecretOutputs: {
    verdicts: ["Warns", "Works", "Ignored"],
    options: () => ({ additionalSecretOutputs: ["onDelete", "labels", "metadata"] }),
    hadEffect: ({ changed }) =>
      changed.some(({ old }) =>
        ["onDelete", "labels", "metadata"].some((key) => isMasked(old?.outputs[key])),
      ),
  },
  customTimeouts: {
    verdicts: ["Warns", "Warns", "Ignored"],
    options: () => ({ customTimeouts: { update: "1ms" } }),
    hadEffect: ({ hasFailed }) => hasFailed,
  },
  // The engine checks it for every type of resource.
  envVarMappings: {
    verdicts: ["Rejected", "Rejected", "Rejected"],
    skips: ["app", "class", "claim", "access", "parent"],
    failsCore: /envVarMappings can only be used with provider resources/,
    options: () => ({ envVarMappings: { PATH: "S3_DRIVER_ENDPOINT" } }),
    hadEffect: ({ hasFailed }) => hasFailed,
  },
  // A native provider would fail, because no such plugin exists.
  version: {
    verdicts: ["Warns", "Warns", "Ignored"],
    alone: ["core"],
    options: () => ({ version: "0.0.1" }),
    hadEffect: ({ hasFailed }) => hasFailed,
  },
  pluginDownloadURL: {
    verdicts: ["Warns", "Warns", "Ignored"],
    alone: ["core"],
    options: () => ({ pluginDownloadURL: "file:///no-plugins" }),
    hadEffect: ({ hasFailed }) => hasFailed,
  },
  import: {
    isDecisive: true,
    skips: ["app", "claim", "access"],
    verdicts: ["Rejected", "Rejected", "Ignored"],
    options: () => ({ import: "existing" }),
    hadEffect: ({ created }) => created.some(({ op }) => op === "import"),
  },
  id: {
    verdicts: ["Rejected", "Rejected", "Rejected"],
    failsCore: /\[UnsupportedOption\] .*existingBucketId/,
    options: () => ({ id: "existing" }),
    hadEffect: ({ created }) => created.some(({ op }) => op === "read"),
  },
  urn: {
    isDecisive: true,
    verdicts: ["Rejected", "Works", "Ignored"],
    alone: ["app", "core", "parent"],
    skips: ["class", "claim", "access"],
    options: ({ twinUrn }) => ({ urn: twinUrn }),
    hadEffect: ({ created, notes }) => created.length === 0 && notes.includes("registered"),
  },
};

export const rows = Object.entries(table) as [Option, Row][];

/** The error with which the subject fails a whole preview, if it does. */
export function failureOf({ failsCore, isDecisive }: Row, subject: Subject): RegExp | undefined {
  if (subject === "core") return failsCore;
  return isDecisive && subject === "app" ? /\[UnsupportedOption\] AppBucket .* has no effect/ : undefined;
}

export function verdictOf(
  { verdicts: [component, core, parent], isDecisive }: Row,
  subject: Subject,
): Verdict {
  if (isDecisive && subject === "class") return "Warns";
  return subject === "core" ? core : subject === "parent" ? parent : component;
}

/** The name of the resource that has a row's option. Its children have the same name. */
export function nameOf(option: Option, subject: Subject): string {
  const row = table[option];
  const isAlone = row.alone?.includes(subject) === true || verdictOf(row, subject) === "Rejected";
  return `${subject}-${isAlone ? option.replace("hooks.", "").toLowerCase() : (row.set ?? "kept")}`;
}
