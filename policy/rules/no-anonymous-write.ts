import { anonymousGrants } from "../resources/anonymous-access";
import type { AnonymousRight } from "../resources/bucket-policy";
import { describe } from "../resources/inspected-resource";
import { resourcePolicy } from "../rule";

/** Settings of `cosi-no-anonymous-write`. */
export interface NoAnonymousWriteConfig {
  /**
   * Whether anonymous read access is allowed.
   *
   * @default "allow"
   */
  readonly anonymousRead: "allow" | "deny";
}

const defaults: NoAnonymousWriteConfig = { anonymousRead: "allow" };

/** Forbids anonymous write access, and optionally anonymous read access. */
export const noAnonymousWrite = resourcePolicy<NoAnonymousWriteConfig>({
  name: "cosi-no-anonymous-write",
  description: "Buckets must not allow anonymous writes.",
  severity: "critical",
  remediationSteps:
    'Set anonymousAccess (anonymousAccessMode on a class) to "private" or "ro", and remove public statements from ' +
    "the bucket policy. Give writers a BucketAccess.",
  defaults,
  settings: {
    anonymousRead: {
      type: "string",
      enum: ["allow", "deny"],
      description: "Whether anonymous read access is allowed",
      default: defaults.anonymousRead,
    },
  },
  validate: (resource, { anonymousRead }) => {
    const isDenied = (right: AnonymousRight): boolean => right === "write" || anonymousRead === "deny";
    return anonymousGrants(resource)?.flatMap(({ field, value, rights }) => {
      const denied = rights.filter(isDenied);
      if (denied.length === 0) return [];
      return [
        `${describe(resource)}: ${field} is ${value}, which lets anyone ${denied.join(" and ")} without credentials. ` +
          `${remedy(field, anonymousRead)}.`,
      ];
    });
  },
});

function remedy(field: string, anonymousRead: NoAnonymousWriteConfig["anonymousRead"]): string {
  if (/\.(publicRead|website)$/.test(field)) return `Use a BucketAccess instead of ${field}`;
  if (/policy$/i.test(field)) return "Use explicit principals in a valid policy without duplicate keys";
  return `Set ${field} to "private"${anonymousRead === "allow" ? ' or "ro"' : ""}`;
}
