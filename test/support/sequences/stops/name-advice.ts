// Advice about the names and aliases of resources and Kubernetes objects.
import { apiVersion } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { leaveDataCommand } from "../../leave-data";
import {
  accessesOf,
  bucketIn,
  continues,
  hasClaims,
  logicalName,
  withReverseAliases,
  type Named,
  type Program,
} from "../model/program";
import type { Advice, Follower } from "./follower";
import { accessIn, nameInUrn, resourceNamed, subjectsOf } from "./subjects";

const kubectlCommand =
  /^kubectl (patch|delete)(?: -n (\S+))? (\w+)\.objectstorage\S+ (\S+)(?:.* -p '([^']+)')?/;

/** Changes a resource. An AppBucket and its main access are one. */
function changeNamed(program: Program, name: string, change: (resource: Named) => Partial<Named>): void {
  const resource = resourceNamed(program, name);
  if (resource === undefined) return;
  const changes = change(resource);
  for (const each of program.buckets.flatMap((bucket) => [bucket, ...accessesOf(bucket)]))
    if (each.name === name) Object.assign(each, structuredClone(changes));
}

/** Adds the alias as the message prints it. It inherits what it leaves out from the resource. */
function addAlias({ session }: Follower, name: string, alias: string): boolean {
  const [, formerUrn] = /"(urn:[^"]+)"/.exec(alias) ?? [];
  const [, formerName = logicalName(name)] = /name: "([^"]+)"/.exec(alias) ?? [];
  const hasParent = alias.includes("parent: ") ? !alias.includes("rootStackResource") : name.includes("/");
  const former =
    formerUrn === undefined ? `${hasParent ? "parent/" : ""}${formerName}` : nameInUrn(formerUrn);
  return session.edit((program) => {
    changeNamed(program, name, ({ aliases }) => ({ aliases: [...new Set([...aliases, former])] }));
  });
}

/**
 * The model names a resource's Kubernetes objects after its first alias. The advice does not change those names, so the
 * present name has to come before the advised alias.
 */
function addLaterAlias(user: Follower, name: string, alias: string): boolean {
  user.session.edit((program) => {
    changeNamed(program, name, ({ aliases }) => ({ aliases: aliases.length > 0 ? aliases : [name] }));
  });
  return addAlias(user, name, alias);
}

function renameWithoutAlias(program: Program, resource: Named | undefined): void {
  if (resource === undefined) return;
  program.renames += 1;
  const name = `${resource.name.replace(/\d+$/, "")}${program.renames}`;
  changeNamed(program, resource.name, () => ({ name, aliases: [] }));
}

export const nameAdvice: readonly Advice[] = [
  {
    says: /To revert the rename, add aliases: (\[.*?\]) to "([^"]+)"/,
    follow: (user, alias, urn) => addLaterAlias(user, nameInUrn(urn), alias),
  },
  {
    says: /belongs to the resource "([^"]+)".* If you renamed it to "([^"]+)", add aliases: (\[.*?\])/,
    follow(user, formerUrn, urn, alias) {
      const { program, inForce } = user.session.model;
      const slotOf = ({ buckets }: Program, name: string) =>
        buckets.find((bucket) => [bucket, ...accessesOf(bucket)].some((each) => each.name === name))?.slot;
      const slot = slotOf(program, nameInUrn(urn));
      const isRenamed = inForce.some((earlier) => slotOf(earlier, nameInUrn(formerUrn)) === slot);
      return isRenamed && addAlias(user, nameInUrn(urn), alias);
    },
  },
  {
    says: /alias of "([^"]+)".* rename the resource to "([^"]+)", remove its aliases/,
    follow: (user, from, to) =>
      user.changePlan((program) => {
        changeNamed(program, nameInUrn(from), () => ({ name: nameInUrn(to), aliases: [] }));
      }),
  },
  { says: leaveDataCommand, follow: ({ session, stop }) => session.leaveData(stop.error) },
  {
    says: /no longer declares \w+ ([\w-]+).* If you renamed or moved the resource, add aliases: (\[.*?\]) to \w+ ([\w-]+)\./,
    follow(user, former, alias, name) {
      const { program, inForce } = user.session.model;
      const bucket = program.buckets.find((each) => logicalName(each.name) === name);
      const isRenamed = inForce.some(
        (earlier) => logicalName(bucketIn(earlier, bucket?.slot)?.name ?? "") === former,
      );
      return bucket !== undefined && isRenamed && addLaterAlias(user, bucket.name, alias);
    },
  },
  {
    says: /To start empty, first apply the policy Retain or protectData: false to \w+ ([\w-]+), in a separate update/,
    async follow(user, name) {
      const { program: wanted, inForce } = user.session.model;
      const isOld = (bucket: Named) =>
        logicalName(bucket.name) === name && !wanted.buckets.some((later) => continues(later, bucket));
      const earlier = inForce.findLast(({ buckets }) => buckets.some(isOld));
      if (earlier === undefined) return false;
      const first = withReverseAliases(earlier, [...inForce, wanted]);
      for (const bucket of first.buckets.filter(isOld)) bucket.protectData = false;
      await user.update({ ...first, renames: wanted.renames });
      user.session.model.program = withReverseAliases(wanted, [first]);
      return true;
    },
  },
  {
    says: /\[NameRequired\] [^"]*"([^"]+)".*? set (\w+Name: "[^.]*)\./,
    follow: ({ session }, name, inputs) =>
      session.edit(({ buckets }) => {
        const [, bucketName] = /bucketName: "([^"]+)"/.exec(inputs) ?? [];
        const [, secretName] = /secretName: "([^"]+)"/.exec(inputs) ?? [];
        // The error gives either the logical name or the URN.
        const isNamed = (each: Named) => logicalName(each.name) === logicalName(nameInUrn(name));
        Object.assign(buckets.find(isNamed) ?? {}, bucketName && { bucket: bucketName });
        Object.assign(buckets.flatMap(accessesOf).find(isNamed) ?? {}, secretName && { secretName });
      }),
  },
  {
    says: /\[NameRequired\] [^"]*"([^"]+)".* set name: "([^"]+)"/,
    follow: ({ session }, name, bucket) =>
      session.edit(({ buckets }) => {
        Object.assign(buckets.find((each) => logicalName(each.name) === name) ?? {}, { bucket });
      }),
  },
  {
    says: /adopt all of its objects with the module's install\(\{ stackId: "([^"]+)" \}\)/,
    follow: ({ session }, stackId) =>
      hasClaims(session.program) &&
      session.edit((program) => {
        program.stackId = stackId;
      }),
  },
  {
    says: /by the access .*Give one of them another name/,
    follow: (user) =>
      user.changePlan((program) => {
        renameWithoutAlias(program, accessIn(user.stop, program));
      }),
  },
  {
    says: /\] BucketClaim .*[cC]hoose another name/,
    follow: (user) =>
      user.changePlan((program) => {
        renameWithoutAlias(program, subjectsOf(user, program)[0]);
      }),
  },
  {
    says: /Secret ([\w-]+)\/([\w-]+) exists and does not belong to .* or (remove its finalizers .* and )?delete it first/,
    async follow({ session }, namespace, name, removesFinalizers) {
      const path = `/api/v1/namespaces/${namespace}/secrets/${name}`;
      const { cluster } = session.checker;
      if (removesFinalizers) await cluster?.request("PATCH", path, { metadata: { finalizers: null } });
      await cluster?.request("DELETE", path);
      return session.administered();
    },
  },
  {
    says: /Secret [\w-]+\/([\w-]+) .*[sS]et another secretName/,
    follow: (user, name) =>
      user.changePlan((program) => {
        const access =
          [program.database, program.reader].find(
            (each) => each && secretNames(program, each).includes(name),
          ) ?? program.buckets.flatMap(accessesOf).find((each) => secretNames(program, each).includes(name));
        Object.assign(access ?? {}, { secretName: `advised-${name}`, adoptedSecret: undefined });
      }),
  },
  {
    says: /run: (kubectl .*)/,
    async follow({ session }, commands) {
      for (const command of commands.split(" && ")) {
        const [, verb, namespace, plural = "", name = "", patch] = kubectlCommand.exec(command) ?? [];
        if (verb === undefined) throw new Error(`The model cannot run: ${command}`);
        const path = `/apis/${apiVersion}${namespace ? `/namespaces/${namespace}` : ""}/${plural}/${name}`;
        const body = JSON.parse(patch ?? "{}") as object;
        await session.checker.cluster?.request(verb === "patch" ? "PATCH" : "DELETE", path, body);
      }
      return session.administered();
    },
  },
];

function secretNames(
  { database }: Program,
  access: NonNullable<Program["database"]>,
): (string | undefined)[] {
  if (access === database) return ["database"];
  return [access.adoptedSecret, ...[access.name, ...access.aliases].map(logicalName)];
}
