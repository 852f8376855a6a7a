import type { WiderMode } from "./mode";
import type { PlannedState, PlannedStep } from "./preview";
import { isAccess } from "./resources";
import { hiddenOrValue, isHidden, readable } from "./values";

/** The paths of a ServiceAccount's namespace and name: in the core resource, below a component, and in controller mode. */
const serviceAccountPaths = [
  ["serviceAccount.namespace", "serviceAccount.name"],
  ["objects.access.namespace", "objects.serviceAccountName"],
  ["namespace", "spec.serviceAccountName"],
] as const;

const hidden = "(not shown)";

/** Reports an existing access that another ServiceAccount, or the tokens of another cluster, can now use. */
export function otherServiceAccount(step: PlannedStep): WiderMode[] {
  const { op, before, after, replaceReasons } = step;
  const next = serviceAccountOf(after);
  if ((op !== "update" && op !== "replace") || !isAccess(step) || next === undefined) return [];
  const previous = serviceAccountOf(before);
  if (next !== previous || (next.includes(hidden) && replaceReasons.includes("serviceAccount"))) {
    const why = previous === undefined ? "previously a key" : `previously ${previous}`;
    return [{ what: `ServiceAccount ${next} can use the account`, why }];
  }
  const [trusted, trusts] = [tokensOf(before), tokensOf(after)];
  if (trusts === undefined || trusts === trusted) return [];
  return [{ what: `the account accepts ${trusts}`, why: "the Driver's s3.oidc changed" }];
}

function serviceAccountOf(state: PlannedState | undefined): string | undefined {
  if (readable(state?.inputs["authenticationType"]) === "Key") return undefined;
  for (const [namespace, name] of serviceAccountPaths) {
    const found = textAt(state, name);
    if (found !== undefined) return `${textAt(state, namespace) ?? hidden}/${found}`;
  }
  return undefined;
}

function tokensOf(state: PlannedState | undefined): string | undefined {
  const [issuer, audience] = [
    textAt(state, "driver.s3.oidc.issuer"),
    textAt(state, "driver.s3.oidc.audience"),
  ];
  return issuer && `tokens of ${issuer} for the audience ${audience ?? hidden}`;
}

function textAt(state: PlannedState | undefined, path: string): string | undefined {
  const value = hiddenOrValue(state?.inputs, path);
  return isHidden(value) ? hidden : readable(value);
}
