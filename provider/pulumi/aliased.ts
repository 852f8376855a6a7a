import * as pulumi from "@pulumi/pulumi";
import { belowStack, childUrn, isOwnComponentUrn, splitUrn } from "../util/type-token";
import { placementOf, typeToken, valueWithoutDependencies } from "./sdk-workarounds";
import { organization } from "./test-mocks";

/** An input for the checks in reverted-rename.ts. It is not stored. The URNs are below the stack. */
export interface Aliased {
  readonly stack: string;
  readonly urn: string;
  readonly aliases: readonly string[];
  /** Without its state, the resource would get a new, empty bucket. */
  readonly namesNewData: boolean;
}

/** True for the first resource of a claim, and for a bucket or deployment whose name is generated. */
export function generatesDataName(type: string, props: pulumi.Inputs): boolean {
  if (type.endsWith("Claim") || props["programPolicy"] !== undefined) return true;
  const name: unknown = props["name"] ?? props["existingBucketId"] ?? props["existingDeploymentId"];
  return (type === "Bucket" || type === "Deployment") && name === undefined;
}

/** Describes the resource that the user declared: this one, or its component. `undefined` if it has no aliases. */
export async function aliasedInput(
  resource: pulumi.Resource,
  namesNewData: boolean,
): Promise<Aliased | undefined> {
  const { name, parent } = placementOf(resource);
  const parentUrn = (parent && (await valueWithoutDependencies(parent.urn))) ?? "";
  const isChild = parent !== undefined && isOwnComponentUrn(parentUrn);
  const aliases = await aliasesOf(isChild ? parent : resource);
  if (aliases.length === 0) return undefined;
  return {
    stack: [organization(), pulumi.getProject(), pulumi.getStack()].join("/"),
    urn: isChild ? belowStack(parentUrn) : childUrn(parentUrn, typeToken(resource), name),
    aliases,
    namesNewData,
  };
}

/** Includes the aliases that the engine derives from those of the ancestors. */
async function aliasesOf(resource: pulumi.Resource): Promise<string[]> {
  const { name, parent, aliases } = placementOf(resource);
  const resolved = await Promise.all(aliases.map(valueWithoutDependencies));
  const own = resolved.filter((urn) => urn !== undefined).map(belowStack);
  if (parent === undefined) return own;
  const prefix = placementOf(parent).name;
  const inherited = (await aliasesOf(parent)).flatMap((former) =>
    [name, ...own.map((urn) => splitUrn(urn)[1])].map((each) => {
      const renamed = each.startsWith(prefix) ? splitUrn(former)[1] + each.slice(prefix.length) : each;
      return childUrn(former, typeToken(resource), renamed);
    }),
  );
  return [...own, ...inherited];
}
