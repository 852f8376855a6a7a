import { unordered } from "../../../../provider/contracts/extension/unordered";
import { isRoleName } from "../../core/user-names";
import type { Trust } from "../../core/trust";
import { type Statement, policyDocument } from "../access-policy";

/** The statements of all policies of the store, by policy name. */
export type Policies = ReadonlyMap<string, readonly RoleStatement[]>;

/** `Sid` names the role policy that a statement belongs in. */
export type RoleStatement = Statement & { readonly Sid?: string };

const SID_PREFIX = "cosi-role:";

/** MinIO's limit is 20 KiB. The rest allows for the way in which it rewrites statements. */
const MAX_POLICY_BYTES = 20_000;

/**
 * Any ServiceAccount of the cluster can open a session, so these apply to all. It could otherwise ask for a session that
 * outlives its token by a year, and create permanent keys.
 */
const LIMITS: readonly Statement[] = [
  { Effect: "Deny", Action: ["admin:CreateServiceAccount", "admin:CreateUser"] },
  {
    Effect: "Deny",
    Action: ["sts:AssumeRoleWithWebIdentity"],
    Condition: { NumericGreaterThan: { "sts:DurationSeconds": "3600" } },
  },
];

/** Restricts an access policy to the sessions of one ServiceAccount. */
export function restrictTo(
  { subject, issuer }: Trust,
  statements: readonly Statement[],
  rolePolicy: string,
): RoleStatement[] {
  return statements.filter(isAboutS3).map(({ Condition, ...statement }) => ({
    ...statement,
    Sid: SID_PREFIX + rolePolicy,
    Condition: {
      ...Condition,
      StringEquals: { ...Condition?.["StringEquals"], "jwt:sub": subject, "jwt:iss": issuer },
      // MinIO 2025-01-20 prefers a request header to the claim of the same name, except in variables.
      "ForAllValues:StringEquals": { "jwt:sub": "${jwt:sub}", "jwt:iss": "${jwt:iss}" },
    },
  }));
}

/** The role policies that the statements of a policy belong in. */
export function targetsOf(statements: readonly RoleStatement[] = []): string[] {
  return statements.flatMap(({ Sid = "" }) =>
    Sid.startsWith(SID_PREFIX) ? Sid.slice(SID_PREFIX.length) : [],
  );
}

/** The statements in a role policy that the driver did not write. */
export function foreignStatements(policies: Policies, rolePolicy: string): RoleStatement[] {
  return (policies.get(rolePolicy) ?? []).filter(({ Sid }) => Sid !== SID_PREFIX + rolePolicy);
}

export function fits(policies: Policies, rolePolicy: string): boolean {
  return Buffer.byteLength(policyDocument(...compose(policies, rolePolicy))) <= MAX_POLICY_BYTES;
}

/** The role policies that differ from the policies of their accounts, each with its correct document. */
export function outdated(policies: Policies): [name: string, document: string][] {
  return [...new Set([...policies.values()].flatMap(targetsOf))].flatMap((name) => {
    const wanted = compose(policies, name);
    return meaning(wanted) === meaning(policies.get(name) ?? []) ? [] : [[name, policyDocument(...wanted)]];
  });
}

/** A foreign statement may have `NotAction` instead. */
function isAboutS3({ Action = [] }: Partial<Statement>): boolean {
  return Action.some((action) => action.startsWith("s3:"));
}

function compose(policies: Policies, rolePolicy: string): RoleStatement[] {
  const Sid = SID_PREFIX + rolePolicy;
  const granted = [...policies].flatMap(([name, statements]) =>
    isRoleName(name) ? statements.filter((statement) => statement.Sid === Sid) : [],
  );
  return [
    ...foreignStatements(policies, rolePolicy),
    ...LIMITS.map((limit) => ({ ...limit, Sid })),
    ...granted,
  ];
}

/** MinIO rewrites the limits, reorders lists, and drops repeated statements whatever their `Sid`. */
function meaning(statements: readonly RoleStatement[]): string {
  return unordered(statements.filter(isAboutS3).map((statement) => ({ ...statement, Sid: "" })));
}
