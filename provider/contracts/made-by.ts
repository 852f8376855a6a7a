import type { ContractName } from "./contract";
import { traitsOf } from "./traits";

/**
 * Returns why a driver's contract does not support a resource, or `undefined`.
 *
 * @param resource The resource class, such as `cosi.Bucket`.
 * @param access True for the corresponding access resource.
 */
export function contractProblem(
  { contract }: { readonly contract?: ContractName },
  resource: string,
  access = false,
): string | undefined {
  const words = traitsOf(contract)?.words;
  if (words === undefined || words.resource === resource) return undefined;
  const right = access ? `${words.resource}Access` : words.resource;
  return `has the contract ${String(contract)}, which provisions ${words.object}s. Use ${right} or another driver`;
}
