// The table of all accesses, and the details of one.
import { alignedLines } from "../columns";
import { oneLine, printable } from "../printable";
import type { AccessStatus, KeyStatus } from "./report";
import type { DeclaredRights } from "./stored-access";
import { ageOf, count, dayOf, listed, timeOf } from "./text";

export interface View {
  readonly now: number;
  readonly offline: boolean;
}

export function renderTable(accesses: readonly AccessStatus[], view: View): string {
  if (accesses.length === 0) return "The stack has no accesses.\n";
  const nameOf = shortNames(accesses);
  const columns: Record<string, (access: AccessStatus) => string> = {
    NAME: nameOf,
    SECRET: ({ secret }) => secret ?? "-",
    ACCESS: ({ rights }) => shortRights(rights),
    AGE: ({ issuedAt }) => (issuedAt === null ? "-" : ageOf(issuedAt, view.now)),
    ROTATES: ({ rotatesAt }) => overdue(rotatesAt, view) ?? dayOf(rotatesAt),
    ...(view.offline ? {} : { "USED BY": (access) => usersOf(access, 2) }),
    STATUS: (access) => summaryOf(access, view),
  };
  const rows = accesses.map((access) => Object.values(columns).map((column) => column(access)));
  const findings = accesses.flatMap((access) =>
    access.findings.map(({ message }) => `${nameOf(access)}: ${message}`),
  );
  return paragraphs(
    alignedLines([Object.keys(columns), ...rows]),
    findings,
    uncheckedLines(accesses, nameOf),
  );
}

export function renderDetails(access: AccessStatus, view: View): string {
  const { name, type, secret, rights, rotatesAt, keys, findings, unchecked } = access;
  const late = overdue(rotatesAt, view);
  const isCompared =
    !view.offline && keys[0]?.atStore !== "missing" && !unchecked.some(({ check }) => check === "rights");
  const isChanged = findings.some(({ code }) => code === "changed-rights");
  const parameters = Object.entries(rights.parameters).filter(
    ([key]) => !["accessMode", "mode", "prefix"].includes(key),
  );
  const fields: Record<string, readonly (string | null)[]> = {
    Name: [`${name} (${type})`],
    Secret: [secret ?? "-"],
    Access: [rights, ...rights.additionalBuckets].map((one) => targetOf({ ...one, prefix: rights.prefix })),
    Parameters: parameters.map(([key, value]) => `${key}=${value}`),
    Class: [rights.className],
    ServiceAccount: [rights.serviceAccount],
    Rights: [isCompared ? `${isChanged ? "changed" : "as granted"} in the store` : null],
    Rotates: [rotatesAt === null ? "no schedule" : timeOf(rotatesAt) + (late ? ` (${late})` : "")],
    "Used by": [view.offline ? null : usersOf(access, Infinity)],
    Status: [summaryOf(access, view)],
  };
  const rows = Object.entries(fields).flatMap(([label, values]) =>
    values.filter((value) => value !== null).map((value, index) => [index === 0 ? `${label}:` : "", value]),
  );
  const columns: Record<string, (key: KeyStatus) => string> = {
    KEY: ({ role }) => role,
    ACCOUNT: ({ account }) => account ?? "-",
    ISSUED: ({ issuedAt }) => timeOf(issuedAt),
    STATE: (key) => stateOf(key, view),
    ...(view.offline || secret === null ? {} : { "HELD BY": holdersOf }),
  };
  const table = [
    Object.keys(columns),
    ...keys.map((key) => Object.values(columns).map((column) => column(key))),
  ];
  return paragraphs(
    alignedLines(rows),
    alignedLines(table),
    findings.map(({ message }) => message),
    uncheckedLines([access]),
  );
}

/** Adds the type where two accesses have one name. */
function shortNames(accesses: readonly Pick<AccessStatus, "name" | "type">[]) {
  const counts = new Map<string, number>();
  for (const { name } of accesses) counts.set(name, (counts.get(name) ?? 0) + 1);
  return ({ name, type }: Pick<AccessStatus, "name" | "type">) =>
    counts.get(name) === 1 ? name : `${type}/${name}`;
}

function shortRights(rights: DeclaredRights): string {
  const { length } = rights.additionalBuckets;
  return targetOf(rights) + (length === 0 ? "" : ` +${length}`);
}

function targetOf({ mode, bucket, prefix }: Pick<DeclaredRights, "mode" | "bucket" | "prefix">): string {
  return `${mode === null ? "" : `${mode} `}${bucket}${prefix === null ? "" : `/${prefix}`}`;
}

function overdue(rotatesAt: string | null, { now }: View): string | undefined {
  return rotatesAt !== null && Date.parse(rotatesAt) <= now ? `overdue ${ageOf(rotatesAt, now)}` : undefined;
}

function usersOf({ usedBy }: AccessStatus, limit: number): string {
  return usedBy === null ? "unknown" : listed(usedBy, limit) || "-";
}

/** Only an access whose checks have all run is `ok`. */
function summaryOf({ findings, unchecked, keys }: AccessStatus, { offline }: View): string {
  if (findings.length > 0) return [...new Set(findings.map(({ summary }) => summary))].join(", ");
  const checks = unchecked
    .filter(({ check, failed }) => failed || check !== "idle workloads")
    .map(({ check }) => check);
  const unknown = checks.includes("key") ? "unknown" : `key ok, ${checks.join(" and ")} unknown`;
  const summary = offline ? "not checked" : checks.length === 0 ? "ok" : unknown;
  const waiting = keys.filter(({ role }) => role === "waiting");
  const [last] = waiting
    .map(({ overlapEndsAt }) => dayOf(overlapEndsAt))
    .sort()
    .reverse();
  return last === undefined ? summary : `${summary}, ${count(waiting.length, "old key")} until ${last}`;
}

function stateOf({ role, atStore, overlapEndsAt }: KeyStatus, { now, offline }: View): string {
  if (role === "current") return offline ? "not checked" : (atStore ?? "unknown");
  if (role !== "waiting") return role === "replaced" ? "not revoked" : "in the store";
  return `overlap ${now < Date.parse(overlapEndsAt ?? "") ? "ends" : "ended"} ${timeOf(overlapEndsAt)}`;
}

function holdersOf({ holders }: KeyStatus): string {
  const names = holders?.map(({ workload, pods }) => `${workload} (${count(pods.length, "Pod")})`);
  return names === undefined ? "unknown" : names.join(", ") || "-";
}

/** One line for each reason, because a store that is down affects all its accesses. */
function uncheckedLines(
  accesses: readonly AccessStatus[],
  nameOf?: (access: AccessStatus) => string,
): string[] {
  const reasons = new Map<string, { names: Set<string>; checks: Set<string>; failed: boolean }>();
  for (const access of accesses) {
    for (const { check, reason, failed } of access.unchecked) {
      const group = reasons.get(reason) ?? { names: new Set(), checks: new Set(), failed };
      reasons.set(reason, group);
      group.checks.add(check);
      if (nameOf) group.names.add(nameOf(access));
    }
  }
  return [...reasons].map(([reason, { names, checks, failed }]) => {
    const subject = names.size === 0 ? "" : `${listed([...names], 3)}: `;
    return `${subject}${failed ? "Failed to check" : "Cannot check"} ${[...checks].join(", ")}: ${reason.replace(/\.?$/, ".")}`;
  });
}

function paragraphs(...groups: readonly (readonly string[])[]): string {
  const texts = groups
    .filter(({ length }) => length > 0)
    .map((lines) => lines.map((line) => printable(oneLine(line))).join("\n"));
  return `${texts.join("\n\n")}\n`;
}
